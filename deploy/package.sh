#!/usr/bin/env bash
# Builds the Debian package and an archive for every other Linux, into target/package (or $1).
# SAFELIGHT_PROGRAM names a program that is there already; deploy/release also gives it one for another processor.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
folder=${1:-target/package}

program=${SAFELIGHT_PROGRAM:-$(deploy/program.sh)}
machine=x86_64 architecture=amd64
[[ $(readelf --file-header "$program") != *AArch64* ]] || machine=aarch64 architecture=arm64
run() { if [[ $machine == "$(uname -m)" ]]; then "$program" "$@"; else on-arm "$program" "$@"; fi; }
version=${SAFELIGHT_VERSION:-$(run --version | cut -d ' ' -f 2)}

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 0755 "$root"
share=$root/usr/share
docs=$share/doc/safelight
install -d "$root"/{DEBIAN,usr/bin} "$share"/{man/man1,bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d} "$docs"
install -D -m 0644 deploy/safelight.desktop "$share/applications/safelight.desktop"
install -D -m 0644 "$(find node -path '*/assets/icon.svg')" "$share/icons/hicolor/scalable/apps/safelight.svg"
install -D -m 0644 deploy/safelight.service "$root/usr/lib/systemd/system/safelight.service"
"${STRIP:-strip}" --strip-debug -o "$root/usr/bin/safelight" "$program"
chmod 0755 "$root/usr/bin/safelight"
run man | gzip -9n >"$share/man/man1/safelight.1.gz"
run completions bash >"$share/bash-completion/completions/safelight"
run completions zsh >"$share/zsh/vendor-completions/_safelight"
run completions fish >"$share/fish/vendor_completions.d/safelight.fish"
# The pages keep their places, so that the links between them lead somewhere.
cp --parents README.md LICENSE-* node/docs/*.{md,png} deploy/*.md deploy/cloud-init.yaml deploy/nas/compose.yaml "$docs"

deploy/licences "$machine-unknown-linux-gnu" >"$docs/copyright"

# The newest version of the C library that the program asks for.
libc=$(grep -aoE 'GLIBC_2\.[0-9]+' "$root/usr/bin/safelight" | sort -uV | tail -n 1)
libgcc=
[[ $(readelf --dynamic "$program") != *libgcc_s* ]] || libgcc=", libgcc-s1"
cat >"$root/DEBIAN/control" <<CONTROL
Package: safelight
Version: $version
Architecture: $architecture
Maintainer: The Safelight authors
Depends: libc6 (>= ${libc#GLIBC_})$libgcc
Recommends: systemd
Section: utils
Priority: optional
Installed-Size: $(du -sk "$root/usr" | cut -f 1)
Description: keeps photographers' work safe
 Your studio computer, a friend's NAS and a small cloud server keep one photo
 library together. If any one of these places burns down, every photo comes
 back from the others.
 .
 Start with: safelight setup
CONTROL
install -m 0755 deploy/debian/{postinst,prerm,postrm} "$root/DEBIAN/"

mkdir -p "$folder"
dpkg-deb -Zxz --root-owner-group --build "$root" "$folder/safelight_${version}_$architecture.deb"
# `safelight service install` writes the unit where there is no package, with the place that the program has there.
archive=safelight-$version-$machine
tar -C "$root/usr" --owner 0 --group 0 --sort name --transform "s,^,$archive/," -czf "$folder/$archive.tar.gz" bin share
printf '%s\n' "$folder/$archive.tar.gz"
