# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the portable tests and the demo under Wine"
# One test compares figures in the prose with the simulator. The gate answers for that.
inputs=("${test_sources[@]}" deploy/toolchains simulations/ .ci/wine-runner)

run() {
  local target=x86_64-pc-windows-gnu
  part_needs micromamba namespaces || return 0
  step "toolchains" toolchains wine
  step "tests are built" cross cargo test --locked --workspace --target "$target" --no-run
  # Wine starts programs slowly, so more tests than cores would only wait for each other.
  step "tests" cross offline env CARGO_TARGET_X86_64_PC_WINDOWS_GNU_RUNNER="$PWD/.ci/wine-runner" RUST_TEST_THREADS="$(nproc)" \
    cargo test --locked --workspace --target "$target" --no-fail-fast
  step "demo" cross offline on-windows "target/cross/build/$target/debug/safelight.exe" demo
}
