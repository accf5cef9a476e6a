# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the simulator finds every planted bug"

run() {
  step "simulator is built" build_simulator
  step "mutants" target/release/simulations mutants
}
