# shellcheck shell=bash disable=SC2034,SC2154 # .ci/full sources this after lib.sh.
about="the program that is shipped: demo, package, image and containers"

containers() {
  can_run "image and containers" docker || return 0
  docker compose version >/dev/null 2>&1 || debian docker-compose:docker-compose
  SAFELIGHT_PROGRAM=$shipped deploy/build.sh
  deploy/test.sh
}

run() {
  step "tools" debian dpkg-deb:dpkg strip:binutils /usr/share/zoneinfo/Europe/Berlin:tzdata curl:curl ip:iproute2 systemd-analyze:systemd
  step "shipped program is built" build_shipped
  step "demo" "$shipped" demo
  step "demo with photos" demo_with_photos "$shipped"
  step "package" deploy/test-package.sh "$shipped"
  step "image and containers" containers
}
