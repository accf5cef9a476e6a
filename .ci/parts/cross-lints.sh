# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="Clippy for Windows, macOS and ARM; actionlint"

run() {
  local targets=(--target={x86_64-pc-windows-gnu,aarch64-apple-darwin})
  part_needs micromamba || return 0
  step "actionlint" conda actionlint
  step "workflow" target/actionlint/bin/actionlint .github/workflows/*.yml
  step "toolchains" toolchains windows macos arm
  step "platform" cross cargo clippy --locked --package safelight-platform --all-targets \
    "${targets[@]}" --target=aarch64-unknown-linux-gnu -- -D warnings
  # The simulator's allocator needs headers that only Apple's SDK has.
  step "workspace" cross cargo clippy --locked --workspace --exclude={simulations,safelight-core-planted} --all-targets \
    "${targets[@]}" -- -D warnings
}
