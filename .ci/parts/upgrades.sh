# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the program that is shipped, beside every release and on its library"

run() {
  part_needs releases namespaces micromamba || return 0
  step "tools" test_tools zstd:zstd
  step "shipped program is built" build_shipped
  step "released promises" offline tests/released/run "$shipped" "$releases"
}
