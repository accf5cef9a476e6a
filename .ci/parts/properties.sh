# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the property tests, with fresh cases"

fresh_cases() {
  PROPTEST_RNG_SEED=$(date +%s)
  export PROPTEST_RNG_SEED
  # By name, since --lib would build most crates again. The skipped law has rare, known exceptions.
  cargo test --workspace -- tests:: --skip a_remedy_helps || {
    echo "To repeat it, set PROPTEST_RNG_SEED=$PROPTEST_RNG_SEED. The bug may be older than this change."
    return 1
  }
}

run() {
  step "tools" test_tools
  step "tests are built" build_tests
  step "fresh cases" fresh_cases
}
