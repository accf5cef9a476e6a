# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about=".ci/run, unless it has passed on these files in this clone"
inputs=(.)

run() {
  local gate=target/ci/gate
  grep -qs "^$(files | checksum) " "$gate/passed" || step "gate" bash .ci/run
  cp "$gate"/{times,origin,skips} "$logs"
  SECONDS=$(cut -d ' ' -f 2 "$gate/passed")
}
