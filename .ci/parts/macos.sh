# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the app is linked and packed, unoptimised"

run() {
  part_needs micromamba || return 0
  step "toolchains" toolchains macos
  step "download" env SAFELIGHT_PROFILE=dev deploy/release macos
}
