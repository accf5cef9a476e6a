# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="cards, Samba, hash lists and the keyring"

tools() {
  test_tools mcopy:mtools fusefat:fusefat smbd:samba smbclient:smbclient \
    dbus-daemon:dbus gnome-keyring-daemon:gnome-keyring secret-tool:libsecret-tools
  pip3 install --quiet --upgrade --target target/ascmhl ascmhl==1.2
}

run() {
  step "tools" tools
  step "tests are built" build_tests
  step "studio" env PATH="$PWD/target/ascmhl/bin:$PATH" PYTHONPATH="$PWD/target/ascmhl" tests/studio/run target/debug/safelight
}
