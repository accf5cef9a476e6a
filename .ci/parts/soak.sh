# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="four studios for half an hour each, on the program that is shipped"

run() {
  part_needs releases namespaces micromamba || return 0
  step "tools" test_tools zstd:zstd
  step "shipped program is built" build_shipped
  step "release" install -m 755 <(zstd --decompress --stdout "$releases/39fd017/safelight.zst") target/39fd017
  step "soak" offline tests/soak/run "$shipped" target/39fd017
}
