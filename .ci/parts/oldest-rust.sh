# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="cargo check with the rust-version of Cargo.toml"

check() {
  local version prefix
  can_run "the oldest Rust" micromamba || return 0
  version=$(sed -n 's/^rust-version = "\(.*\)"$/\1.0/p' Cargo.toml)
  prefix=$PWD/target/rust-$version
  # Without its dependencies, which are a second C compiler.
  [[ -x $prefix/bin/cargo ]] || micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge --no-deps \
    rust{,-std-x86_64-unknown-linux-gnu}="$version"
  export PATH=$prefix/bin:$PATH
  rustc --version | grep --fixed-strings "rustc $version "
  cargo check --locked --workspace --all-targets --keep-going --target-dir "$prefix/build"
}

run() {
  step "compilers" compilers
  step "cargo check" check
}
