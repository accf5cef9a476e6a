# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="power cuts, kills, full and failing drives"

run() {
  step "tools" test_tools
  step "tests are built" build_tests
  step "power cuts" tests/faults/run target/debug/safelight
}
