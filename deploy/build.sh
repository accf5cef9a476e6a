#!/usr/bin/env bash
# Builds the image safelight:local (or $1) from the program and this system's C library. No base image is pulled.
# SAFELIGHT_PROGRAM names a program that is there already; deploy/release also gives it one for another processor.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
image=${1:-safelight:local}

program=${SAFELIGHT_PROGRAM:-$(deploy/program.sh)}

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
install -d "$context"/root/{bin,data,photos,volumes}
install -d -m 1777 "$context/root/tmp"
"${STRIP:-strip}" --strip-debug -o "$context/root/bin/safelight" "$program"
chmod 0755 "$context/root/bin/safelight"
# The few libraries that it names, the loader among them, each at its own place.
platform=linux/amd64 system=/ list=(ldd)
[[ $(readelf --file-header "$program") != *AArch64* ]] || platform=linux/arm64
if [[ $platform != "linux/$(dpkg --print-architecture)" ]]; then
  system=/usr/aarch64-linux-gnu list=(on-arm -E LD_TRACE_LOADED_OBJECTS=1)
fi
"${list[@]}" "$program" | grep -oE '/[^ ]+' | cut -c 2- | (cd "$system" && xargs cp --parents --dereference --target-directory "$context/root")
# The time zones, for hours of the day by the clock on the wall.
zones=/usr/share/zoneinfo
[[ -f $zones/Europe/Berlin ]] || { echo "deploy/build.sh: no time zones in $zones: install tzdata" >&2 && exit 1; }
install -d "$context/root$zones"
tar -C "$zones" --exclude ./posix --exclude ./right -c . | tar -C "$context/root$zones" -x
cp deploy/Dockerfile "$context/"

docker build --quiet --platform "$platform" --tag "$image" "$context"
if [[ $system == / ]]; then
  docker run --rm --network none --read-only "$image" --version
else
  qemu-aarch64 -L "$context/root" "$context/root/bin/safelight" --version
fi
docker image ls "$image"
