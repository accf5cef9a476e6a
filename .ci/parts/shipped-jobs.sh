# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the tests of the main jobs, on the program that is shipped"

run() {
  step "tools" test_tools
  step "shipped program is built" build_shipped
  step "tests are built" build_tests
  # Founding, ingest, repair and recovery, which all go through the erasure coder; real photos; the pages.
  step "main jobs" env SAFELIGHT_TEST_PROGRAM="$shipped" cargo test --workspace --test it -- \
    founding:: ingest:: story:: damage:: repair:: salvage:: photos:: web::pages::
}
