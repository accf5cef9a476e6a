# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the README's release build, demo, commands and install"

# As somebody who only wants the program gets it, and far from its sources. With --path, Cargo reuses target/release.
install_and_run() {
  local root=$PWD/target/installed
  cargo install --locked --path node --root "$root"
  cd /
  "$root/bin/safelight" demo
}

run() {
  step "compilers" compilers nasm:nasm
  step "cache" restore_cache release
  step "cargo build --release" cargo build --release
  step "cache of release" save_cache release
  step "cargo run --release -- demo" cargo run --release -- demo
  step "the README's commands" by_hand
  step "install" install_and_run
}
