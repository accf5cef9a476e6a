# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the portable tests and the demo under Wine"

run() {
  local target=x86_64-pc-windows-gnu passes
  passes=$PWD/target/cross/passes/$(files | checksum)
  part_needs micromamba namespaces || return 0
  step "toolchains" toolchains wine
  step "tests are built" cross cargo test --locked --workspace --target "$target" --no-run
  step "tests" cross offline env CARGO_TARGET_X86_64_PC_WINDOWS_GNU_RUNNER="$PWD/.ci/wine-runner" WINE_PASSES="$passes" \
    cargo test --locked --workspace --target "$target" --no-fail-fast
  step "demo" cross offline on-windows "target/cross/build/$target/debug/safelight.exe" demo
  rm -r "$passes"
}
