#!/usr/bin/env bash
# Builds the program for this machine with the profile `dist`, and prints its path. deploy/release builds it for all others.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

cargo build --profile dist --locked --package safelight >&2
realpath "${CARGO_TARGET_DIR:-target}/dist/safelight"
