# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="cargo doc, with warnings denied"
inputs=("${program_sources[@]}" simulations/)

run() {
  step "compilers" compilers
  step "cache" restore_cache debug
  step "cargo doc" env RUSTDOCFLAGS="-D warnings" cargo doc --locked --workspace --no-deps --keep-going
}
