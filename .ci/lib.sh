# shellcheck shell=bash
# Shared by .ci/run and .ci/full: steps, skips, tools, builds and the cache. Source it in the root of the repository.

# Everything is built once, so incremental state would only cost time and room. Panics name their line without debug info.
export CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=0 CARGO_PROFILE_RELEASE_DEBUG=0
export CARGO_TERM_COLOR=never CARGO_NET_RETRY=5
# The scripts look for programs in ./target.
unset CARGO_TARGET_DIR SAFELIGHT_PROGRAM SAFELIGHT_TEST_PROGRAM
export PATH=$PWD/target/tools/bin:$PWD/target/minio-server/bin:$PWD/target/promtool/usr/bin:$PWD/target/proxies/usr/bin:$PWD/target/proxies/usr/sbin:$PATH:/usr/sbin:/sbin

# Data that is not in the repository.
photos=${SAFELIGHT_PHOTOS:-../shared/photos}
releases=${SAFELIGHT_RELEASED:-../shared/released}
advisories=${SAFELIGHT_ADVISORIES:-../shared/advisories}

# --- Steps ---

logs=$PWD/target/ci
declare -A running=()

# begin NAME: starts a run, whose logs go to target/ci/NAME.
begin() {
  logs=$logs/$1
  rm -rf "$logs"
  mkdir -p "$logs"
  touch "$logs"/{times,origin,skips}
  trap 'kill -- "${running[@]/#/-}" 2>/dev/null || true' EXIT
  trap 'exit 130' INT TERM HUP
}

# start NAME COMMAND...: begins a step in the background, in a process group of its own.
start() {
  local name=$1
  # shellcheck disable=SC2034 # The trap reads it.
  local begun=$SECONDS
  shift
  : >"$logs/$name.log"
  set -m
  (
    set +m
    trap '{ echo "$((SECONDS - begun))"; times; } >"$logs/$name.time"' EXIT
    "$@"
  ) </dev/null >>"$logs/$name.log" 2>&1 &
  set +m
  running[$name]=$!
}

# finish NAME: shows a step's output until it ends. A failure, or a skip that this machine has no excuse for, ends the run.
finish() {
  local name=$1 status=0
  printf '\n==> %s\n' "$name"
  tail --lines +1 --follow --sleep-interval 0.1 --pid "${running[$name]}" "$logs/$name.log" &
  wait $!
  wait "${running[$name]}" || status=$?
  unset 'running[$name]'
  # `times` prints user and system time as in 1m2.5s, for the shell and for its children.
  awk -F '[ms ]+' -v name="$name" 'NR == 1 { wall = $1 } NR > 1 { cpu += 60 * ($1 + $3) + $2 + $4 }
    END { printf "%6d %6.0f  %s\n", wall, cpu, name }' "$logs/$name.time" >>"$logs/times" || true
  ((status == 0)) || fail "$name" "exit code $status" "$status"
  judge_skips "$name"
}

# step NAME COMMAND...
step() {
  start "$@"
  finish "$1"
}

# fail NAME WHY [STATUS]
fail() {
  summary
  # The nodes' logs follow a failed assertion, and push it out of the end that people read.
  grep --text --max-count 5 --after-context 3 ' panicked at ' "$logs/$1.log" | cut -c 1-300 || true
  printf 'CI FAILED in "%s" after %d s: %s\n' "$1" "$SECONDS" "$2"
  exit "${3:-1}"
}

# The times and skips of this run.
summary() {
  printf '\n%6s %6s  %s\n' 'wall s' 'CPU s' step
  cat "$logs/times"
  sed 's/^/build of /' "$logs/origin"
  cat "$logs/skips"
  printf 'skipped: %d\n' "$(wc -l <"$logs/skips")"
}

# The files of the repository, with or without Git.
files() {
  find . \( -name .git -o -name target -o -name __pycache__ \) -prune -o -type f -printf '%P\n' | LC_ALL=C sort
}

# checksum: of the files that standard input names, as the key of a cache.
checksum() { xargs --delimiter '\n' sha256sum | sha256sum | cut -c 1-16; }

# by_hand [SED_SCRIPT]: plays the README's commands, exactly as they stand there unless the script edits them.
by_hand() {
  local script
  script=$(sed -n '/^<!-- by hand/,/^<!-- end/p' README.md | sed -e '/^```/d; /^<!--/d' -e "${1:-}")
  [[ -n $script ]]
  timeout 600 bash -euo pipefail -c "trap 'kill \$(jobs -p) 2>/dev/null || true' EXIT; $script"
}

# demo_with_photos PROGRAM
demo_with_photos() {
  if machine_has photos; then
    "$1" demo --photos "$photos/card"
  elif [[ -n ${SAFELIGHT_PHOTOS:-} ]]; then
    "$1" demo --photos "$photos"
  else
    skip "demo with photos" "SAFELIGHT_PHOTOS names no folder" photos
  fi
}

# --- Skips ---
#
# Tests (tests/skip.rs) and scripts report a skip with one line:
#
#   !!! SKIPPED: WHAT: WHY [needs NEED...]
#
# It is excused only if this machine lacks one of the needs. A missing tool is no excuse: install it before the step.

# skip WHAT WHY NEED
skip() { printf '!!! SKIPPED: %s: %s [needs %s]\n' "$@"; }

# isolated SCRIPT: runs it in an empty folder and in namespaces that take its mounts and processes along.
isolated() {
  local folder status=0
  folder=$(mktemp -d)
  (cd "$folder" && mkdir a b && timeout 60 unshare --mount --pid --fork --kill-child sh -ec "$1") || status=$?
  rm -rf "$folder"
  return "$status"
}

# machine_has NEED: tries it out. An unknown need counts as present, so that a misspelt one excuses nothing.
machine_has() {
  case $1 in
    root) ((EUID == 0)) ;;
    non-root) ((EUID != 0)) ;;
    namespaces) unshare --mount --net --pid --fork --mount-proc true ;;
    mount) isolated 'mount -t tmpfs none a' ;;
    loop) isolated 'truncate -s 16M image; mkfs.ext4 -q image; mount -o loop image a' ;;
    btrfs) isolated 'truncate -s 128M image; mkfs.btrfs -q image; mount -o loop image a' ;;
    fuse) isolated 'bindfs a b' ;;
    overlay) isolated 'mount -t tmpfs none a; mkdir a/u a/w; mount -t overlay none -o lowerdir=/,upperdir=a/u,workdir=a/w b' ;;
    bridge) unshare --net sh -ec 'ip link add lan type bridge; ip link add type veth; nft add table bridge probe' ;;
    ptrace) strace -f -o /dev/null -e inject=fsync:delay_enter=1 true ;;
    sysfs) cat /sys/kernel/uevent_seqnum ;;
    shm) [[ -d /dev/shm && -e /proc/mounts ]] ;;
    docker) docker version ;;
    micromamba) micromamba --version ;;
    windows) false ;;
    photos) [[ -d $photos/card ]] ;;
    releases) [[ -d $releases ]] ;;
    advisories) [[ -d $advisories/crates ]] ;;
  esac </dev/null >/dev/null 2>&1
}

# can_run WHAT NEED...: reports a skip and fails if this machine lacks one of them.
can_run() {
  local need
  for need in "${@:2}"; do
    machine_has "$need" || { skip "$1" "this machine has no $need" "$need" && return 1; }
  done
}

# part_needs NEED...: the same outside a step, for a whole part of .ci/full.
part_needs() { can_run "the whole part" "$@" >>"$logs/skips"; }

# is_excused LINE
is_excused() {
  local need needs=()
  if [[ $1 =~ \[needs\ ([a-z -]+)\]$ ]]; then read -ra needs <<<"${BASH_REMATCH[1]}"; fi
  for need in "${needs[@]}"; do machine_has "$need" || return 0; done
  return 1
}

judge_skips() {
  local line unexcused=0
  while IFS= read -r line; do
    if ! is_excused "$line"; then
      line+=" <- NOT EXCUSED"
      unexcused=$((unexcused + 1))
    fi
    printf '%s\n' "$line" >>"$logs/skips"
  done < <(grep --text --only-matching '!!! SKIPPED: .*' "$logs/$1.log" | sort -u)
  ((unexcused == 0)) || fail "$1" "$unexcused skipped, although this machine could run them"
}

# --- Tools ---

# debian COMMAND:PACKAGE...: installs the packages whose command or file is missing.
debian() {
  local tool missing=()
  for tool; do
    command -v "${tool%:*}" >/dev/null || [[ $tool == /* && -e ${tool%:*} ]] || missing+=("${tool#*:}")
  done
  ((${#missing[@]})) || return 0
  echo "installing ${missing[*]}"
  apt-get update -qq || true
  DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=600 install -y -qq --no-install-recommends "${missing[@]}"
}

# conda PACKAGE: installs it into target/PACKAGE.
conda() {
  [[ -d target/$1/bin ]] || micromamba create --yes --quiet --prefix "$PWD/target/$1" --channel conda-forge "$1"
}

# unpack PACKAGE FOLDER: into target/FOLDER, for a Debian package that would start a server if it were installed.
unpack() {
  apt-get update -qq || true
  mkdir -p "target/$2"
  (cd "target/$2" && apt-get download -qq "$1" && dpkg-deb --extract "$1"_*.deb .)
}

# compilers [COMMAND:PACKAGE...]
compilers() {
  debian cc:gcc /usr/include/stdio.h:libc6-dev "$@"
  cargo --version
  rustc --version
}

# test_tools [COMMAND:PACKAGE...]: what `cargo test`, the scripts in tests/ and `machine_has` call.
test_tools() {
  debian jq:jq curl:curl unzip:unzip python3:python3 pip3:python3-pip \
    ip:iproute2 nft:nftables losetup:mount mkfs.ext4:e2fsprogs mkfs.vfat:dosfstools mkfs.btrfs:btrfs-progs bindfs:bindfs \
    mkfs.exfat:exfatprogs mount.exfat-fuse:exfat-fuse \
    strace:strace faketime:faketime perl:perl systemd-analyze:systemd rclone:rclone "$@"
  if machine_has micromamba; then conda minio-server; fi
}

chromium_tools() { debian chromium:chromium chromedriver:chromium-driver /usr/share/fonts/opentype/inter:fonts-inter; }

# toolchains PART...: of deploy/toolchains.
toolchains() {
  compilers c++:g++ pip3:python3-pip ip:iproute2
  deploy/toolchains "$@"
}

# cross COMMAND...: with the compilers of deploy/toolchains.
cross() (
  # shellcheck source=/dev/null
  source target/cross/env && "$@"
)

# offline COMMAND...: in a network with nothing but loopback, so that nodes call neither router nor neighbours.
offline() { unshare --net sh -c 'ip link set lo up && exec "$@"' - "$@"; }

# --- Builds that several parts of .ci/full share ---

# shellcheck disable=SC2034 # The parts read it.
shipped=$PWD/target/dist/safelight

# The gate's program and tests/it. `cargo build` would choose other features, and so build most of it again.
build_tests() {
  compilers
  restore_cache debug
  cargo test --workspace --test it --no-run
}

build_simulator() {
  compilers
  restore_cache release
  cargo build --release --package simulations
}

build_shipped() {
  compilers nasm:nasm
  restore_cache dist
  deploy/program.sh
  save_cache dist
}

# --- Cache of built dependencies ---
#
# One folder for each profile, holding what Cargo built for crates from the registry. Cargo judges local crates by file times,
# which say nothing across clones, so those are removed both before saving and after restoring.

cache=${SAFELIGHT_CACHE-${XDG_CACHE_HOME:-$HOME/.cache}/safelight-ci}
# Dependencies that are no longer used pile up. A folder that has grown beyond this is not restored, and so begins anew.
cache_mib_max=8000

# Cargo notices a new rustc, but not a new C compiler or another processor.
toolchain() { { rustc -vV && cc --version && grep -Em 1 '^(flags|Features)' /proc/cpuinfo; } | sha256sum | cut -c 1-16; }

# remove_local_crates TARGET_DIR FOLDER
remove_local_crates() {
  local names name packages=()
  # Only crates from a registry have a source in the lock file.
  names=$(awk -F '"' '/^name = / { name = $2 } /^source = / { name = "" } /^$/ && name { print name; name = "" }
    END { if (name) print name }' Cargo.lock)
  for name in $names; do packages+=(--package "$name"); done
  cargo clean --quiet --target-dir "$1" --profile "${2/debug/dev}" "${packages[@]}"
}

# restore_cache FOLDER...: fills target/FOLDER (debug, release or dist), unless something was built there already.
restore_cache() {
  local folder incoming=target/incoming
  for folder; do
    if [[ -e target/$folder ]]; then
      echo "$folder: built before in this clone"
    elif [[ -n $cache && $(cat "$cache/$folder/toolchain" 2>/dev/null) == "$(toolchain)" ]] &&
      (($(du -sm "$cache/$folder" | cut -f 1) <= cache_mib_max)) &&
      rm -rf "$incoming" && mkdir "$incoming" &&
      flock --shared "$cache/lock" cp --archive --reflink=auto "$cache/$folder/." "$incoming" &&
      remove_local_crates "$incoming" "$folder" && mv "$incoming/$folder" target/; then
      echo "$folder: dependencies from $cache"
    else
      echo "$folder: from nothing"
    fi
  done | tee --append "$logs/origin"
  rm -rf "$incoming"
}

# save_cache FOLDER...: does nothing if the manifests are as they were. A cache that cannot be written fails nothing.
save_cache() {
  [[ -n $cache ]] || return 0
  local folder inputs new
  inputs=$(toolchain)-$(files | grep -E '(^|/)Cargo\.(toml|lock)$|^\.ci/' | checksum)
  for folder; do
    if [[ $(cat "$cache/$folder/inputs" 2>/dev/null) == "$inputs" ]] && ! grep -qx "$folder: from nothing" "$logs/origin"; then
      continue
    fi
    new=$cache/new.$$
    if mkdir -p "$new/$folder" && cp --archive --reflink=auto "target/$folder"/{.fingerprint,build,deps} "$new/$folder" &&
      remove_local_crates "$new" "$folder" && toolchain >"$new/toolchain" && echo "$inputs" >"$new/inputs" &&
      (flock 9 && rm -rf "${cache:?}/$folder" && mv "$new" "$cache/$folder") 9>"$cache/lock"; then
      echo "$folder: saved to $cache"
    else
      echo "$folder: cannot be saved to $cache"
      rm -rf "$new"
    fi
  done
}
