# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="nodes behind routers and carriers"

run() {
  step "tools" test_tools socat:socat ping:iputils-ping script:bsdutils
  step "tests are built" build_tests
  step "networks" tests/net/run target/debug/safelight
}
