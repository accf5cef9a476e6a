# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="every fuzz target for ten seconds"

run() {
  step "compilers" compilers c++:g++ nasm:nasm
  step "fuzzing" tests/fuzz/run 10
}
