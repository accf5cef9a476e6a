#!/usr/bin/env bash
# Builds the image safelight:local (or $1) from a portable program and the C library it was built with. No base image is
# pulled. SAFELIGHT_PROGRAM names a program that is there already, for machines like this one.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
image=${1:-safelight:local}

program=${SAFELIGHT_PROGRAM:-$(deploy/program.sh)}

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
install -d "$context"/root/{bin,data,photos,volumes}
install -d -m 1777 "$context/root/tmp"
strip --strip-debug -o "$context/root/bin/safelight" "$program"
chmod 0755 "$context/root/bin/safelight"
# The few libraries that it names, the loader among them, each at its own place.
ldd "$program" | grep -oE '/[^ ]+' | xargs cp --parents --dereference --target-directory "$context/root"
# The time zones, for hours of the day by the clock on the wall.
zones=/usr/share/zoneinfo
[[ -f $zones/Europe/Berlin ]] || { echo "deploy/build.sh: no time zones in $zones: install tzdata" >&2 && exit 1; }
install -d "$context/root$zones"
tar -C "$zones" --exclude ./posix --exclude ./right -c . | tar -C "$context/root$zones" -x
cp deploy/Dockerfile "$context/"

docker build --quiet --tag "$image" "$context"
docker run --rm --network none --read-only "$image" --version
docker image ls "$image"
