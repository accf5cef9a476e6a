# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the tests of the platform crate under qemu"

run() {
  local tests=(cargo test --locked --package safelight-platform --target aarch64-unknown-linux-gnu)
  part_needs micromamba namespaces || return 0
  step "tools" test_tools
  step "toolchains" toolchains arm
  step "tests are built" cross "${tests[@]}" --no-run
  step "tests" cross offline "${tests[@]}"
}
