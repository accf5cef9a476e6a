# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="cargo doc, with warnings denied"

run() {
  step "compilers" compilers
  step "cache" restore_cache debug
  # The crates are not published: their readers have the sources, and can follow a link to a private item.
  step "cargo doc" env RUSTDOCFLAGS="-D warnings -A rustdoc::private-intra-doc-links" \
    cargo doc --locked --workspace --no-deps --keep-going
}
