# Runs the README's two commands on all three systems. A tag such as v0.5.0 also makes a draft release.
# The secrets are optional; CONTRIBUTING.md lists them.
name: build

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - run: rustup update stable --no-self-update
      - run: cargo test --workspace --locked --no-fail-fast
        env:
          CARGO_PROFILE_DEV_DEBUG: "0"
      - run: cargo run --release --locked -- demo
      - run: cargo run --release --locked -- doctor --self-test

  downloads:
    if: github.ref_type == 'tag'
    needs: test
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 240
    env:
      # Debian 12's client would ask for 1.41, which the runners' engine refuses.
      DOCKER_API_VERSION: "1.44"
    steps:
      - run: apt-get update && apt-get install --yes bzip2 ca-certificates docker.io g++ git python3-pip
      - uses: actions/checkout@v4
      - name: The tag is the version
        run: grep --line-regexp --fixed-strings "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - name: deploy/release
        shell: bash
        env:
          CERTIFICATE: ${{ secrets.WINDOWS_CERTIFICATE }}
          SAFELIGHT_WINDOWS_PASSWORD: ${{ secrets.WINDOWS_PASSWORD }}
          SAFELIGHT_TIMESTAMPS: ${{ vars.TIMESTAMPS }}
        run: |
          if [[ -n $CERTIFICATE ]]; then
            export SAFELIGHT_WINDOWS_CERTIFICATE=$RUNNER_TEMP/windows.p12
            base64 --decode <<<"$CERTIFICATE" >"$SAFELIGHT_WINDOWS_CERTIFICATE"
          fi
          deploy/release
      - uses: actions/upload-artifact@v4
        with:
          name: downloads
          path: target/downloads

  # The tests build with MSVC, and the download with MinGW.
  installed:
    needs: downloads
    runs-on: windows-latest
    timeout-minutes: 30
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: downloads
      - name: Install it, and play the demo
        run: |
          $folder = "$env:RUNNER_TEMP\Safelight"
          (Start-Process (Get-Item *-windows-setup.exe).FullName "/S /D=$folder" -PassThru).WaitForExit()
          & "$folder\safelight.exe" demo

  release:
    needs: installed
    runs-on: macos-latest
    timeout-minutes: 60
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: downloads
          path: downloads
      - name: Sign the app, and try it
        env:
          CERTIFICATE: ${{ secrets.MACOS_CERTIFICATE }}
          SAFELIGHT_MACOS_PASSWORD: ${{ secrets.MACOS_PASSWORD }}
          SAFELIGHT_APPLE_ID: ${{ secrets.APPLE_ID }}
          SAFELIGHT_APPLE_TEAM: ${{ secrets.APPLE_TEAM }}
          SAFELIGHT_APPLE_PASSWORD: ${{ secrets.APPLE_PASSWORD }}
        run: |
          if [[ -n $CERTIFICATE ]]; then
            export SAFELIGHT_MACOS_CERTIFICATE=$RUNNER_TEMP/macos.p12
            base64 --decode <<<"$CERTIFICATE" >"$SAFELIGHT_MACOS_CERTIFICATE"
          fi
          deploy/macos/sign downloads/*-macos-*.zip
      - name: Make the draft
        working-directory: downloads
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          shasum --algorithm 256 safelight* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes ./*
