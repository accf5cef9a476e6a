#!/usr/bin/env bash
# Builds the program for packages and the image, and prints its path.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# Without "simd" the erasure coder runs on every processor of the architecture.
cargo build --profile dist --locked --package safelight --no-default-features >&2
realpath "${CARGO_TARGET_DIR:-target}/dist/safelight"
