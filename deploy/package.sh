#!/usr/bin/env bash
# Builds the Debian package and an archive for every other Linux, both for this machine's architecture, into target/package (or $1).
# SAFELIGHT_PROGRAM names a program that is there already.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
folder=${1:-target/package}

program=${SAFELIGHT_PROGRAM:-$(deploy/program.sh)}
version=${SAFELIGHT_VERSION:-$("$program" --version | cut -d ' ' -f 2)}
architecture=$(dpkg --print-architecture)

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 0755 "$root"
share=$root/usr/share
docs=$share/doc/safelight
install -d "$root"/{DEBIAN,usr/bin} "$share"/{man/man1,bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d} "$docs"
install -D -m 0644 deploy/safelight.desktop "$share/applications/safelight.desktop"
install -D -m 0644 "$(find node -path '*/assets/icon.svg')" "$share/icons/hicolor/scalable/apps/safelight.svg"
install -D -m 0644 deploy/safelight.service "$root/usr/lib/systemd/system/safelight.service"
strip --strip-debug -o "$root/usr/bin/safelight" "$program"
chmod 0755 "$root/usr/bin/safelight"
"$program" man | gzip -9n >"$share/man/man1/safelight.1.gz"
"$program" completions bash >"$share/bash-completion/completions/safelight"
"$program" completions zsh >"$share/zsh/vendor-completions/_safelight"
"$program" completions fish >"$share/fish/vendor_completions.d/safelight.fish"
# The pages keep their places, so that the links between them lead somewhere.
cp --parents README.md LICENSE-* node/docs/*.{md,png} deploy/*.md deploy/cloud-init.yaml deploy/nas/compose.yaml "$docs"

# What the program is made of wants its licences to travel with it. Each text is written once.
licences() {
  local name version licence file sum
  declare -A seen
  while IFS=$'\t' read -r name licence; do
    version=${name#* v} name=${name%% *}
    printf '\n==== %s %s: %s\n' "$name" "${version%% *}" "$licence"
    for file in "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/"$name-${version%% *}"/{LICEN[CS]E,COPYING,COPYRIGHT,NOTICE}*; do
      [[ -f $file ]] || continue
      sum=$(sha256sum <"$file")
      if [[ -n ${seen[$sum]:-} ]]; then
        printf '(%s: as of %s)\n' "${file##*/}" "${seen[$sum]}"
      else
        seen[$sum]=$name
        printf -- '-- %s\n' "${file##*/}"
        cat "$file"
      fi
    done
  done < <(cargo tree --locked --package safelight --no-default-features --edges normal --prefix none --format $'{p}\t{l}' | grep -v ' (\*)$' | grep -v '(/' | sort -u)
}
{
  printf 'Safelight is licensed under MIT or Apache-2.0, as you like.\n\n'
  cat LICENSE-MIT LICENSE-APACHE
  printf '\nIt contains these libraries:\n'
  licences
} >"$docs/copyright"

# The newest version of the C library that the program asks for.
libc=$(grep -aoE 'GLIBC_2\.[0-9]+' "$root/usr/bin/safelight" | sort -uV | tail -n 1)
cat >"$root/DEBIAN/control" <<CONTROL
Package: safelight
Version: $version
Architecture: $architecture
Maintainer: The Safelight authors
Depends: libc6 (>= ${libc#GLIBC_}), libgcc-s1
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
dpkg-deb --root-owner-group --build "$root" "$folder/safelight_${version}_$architecture.deb"
# `safelight service install` writes the unit where there is no package, with the place that the program has there.
archive=safelight-$version-$(uname -m)
tar -C "$root/usr" --owner 0 --group 0 --sort name --transform "s,^,$archive/," -czf "$folder/$archive.tar.gz" bin share
printf '%s\n' "$folder/$archive.tar.gz"
