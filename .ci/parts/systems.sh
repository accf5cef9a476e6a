# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the downloads for Windows, Linux and ARM in one library"

run() {
  part_needs micromamba namespaces docker || return 0
  step "toolchains" toolchains wine
  # Unoptimised, since each system takes as long to build as this one.
  step "downloads" env SAFELIGHT_PROFILE=dev deploy/release arm x86 windows
  step "one library" cross offline tests/systems/run target/downloads "$photos/card"
}
