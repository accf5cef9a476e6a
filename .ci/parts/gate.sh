# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about=".ci/run"

run() {
  step "gate" bash .ci/run
}
