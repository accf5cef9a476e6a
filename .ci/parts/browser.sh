# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="Chromium, WebKit, proxies, certificates, WebDAV and ZIP"

tools() {
  test_tools
  chromium_tools
  debian WebKitWebDriver:webkit2gtk-driver xvfb-run:xvfb xauth:xauth certutil:libnss3-tools pebble:pebble
  command -v nginx >/dev/null || unpack nginx proxies
  command -v caddy >/dev/null || unpack caddy proxies
}

run() {
  step "tools" tools
  step "tests are built" build_tests
  step "browser" tests/web/run
}
