#!/usr/bin/env bash
# Builds the package of a program ($1, else a fresh one) as two versions, and installs, updates and removes it in a copy of this
# system that is gone afterwards: an overlay in memory. systemctl only writes down there what it is asked. Needs root on Debian.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
[[ -z ${1:-} ]] || export SAFELIGHT_PROGRAM=$1
if [[ ${SAFELIGHT_APART:-} != 1 ]]; then
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  SAFELIGHT_VERSION=0.0.1 deploy/package.sh "$work/packages"
  deploy/package.sh "$work/packages"
  # Mounts of a namespace of its own end with it, however this ends.
  SAFELIGHT_APART=1 unshare --mount --propagation private "${BASH_SOURCE[0]}" "$work"
  exit
fi

work=$1
mkdir "$work/memory" "$work/root"
mount -t tmpfs tmpfs "$work/memory"
mkdir "$work/memory"/{upper,work}
if ! mount -t overlay overlay -o "lowerdir=/,upperdir=$work/memory/upper,workdir=$work/memory/work" "$work/root"; then
  echo "!!! SKIPPED: package: this machine mounts no overlay, so nothing was installed [needs overlay]"
  exit
fi
mount --rbind /proc "$work/root/proc"
mount --rbind /dev "$work/root/dev"
mkdir -p "$work/root/run/systemd/system" "$work/root/packages"
cp "$work"/packages/* deploy/cloud-init.yaml "$work/root/packages/"
rm -f "$work/root/usr/bin/systemctl"
cat >"$work/root/usr/bin/systemctl" <<'SYSTEMCTL'
#!/bin/sh
echo "$*" >>/asked
case "$*" in
  show*) [ ! -e /usr/lib/systemd/system/safelight.service ] || echo LoadState=loaded ;;
  *list-units*) echo 'user@1000.service loaded active running User Manager for UID 1000' ;;
esac
SYSTEMCTL
chmod 0755 "$work/root/usr/bin/systemctl"

chroot "$work/root" /bin/bash -euo pipefail <<'INSIDE'
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
unset SAFELIGHT_HOME
cd /
fail() { echo "deploy/test-package.sh: FAILED: $*" >&2; exit 1; }
asked() { grep -qxF -e "$*" /asked || { cat /asked; fail "systemctl was not asked: $*"; }; }
old=$(ls /packages/*_0.0.1_*.deb) new=$(ls /packages/*.deb | grep -v _0.0.1_)

echo "- a studio, from the archive"
mkdir /studio
tar -C /studio --strip-components 1 -xzf "$(ls /packages/*.tar.gz | grep -v -- -0.0.1-)"
studio() { /studio/bin/safelight --home /studio/home "$@"; }
studio init --name studio --site studio --volume /studio/drive --phrase-out /studio/phrase --json >/dev/null
/studio/bin/safelight --home /studio/home run --listen 127.0.0.1:0 --dashboard 127.0.0.1:0 >/studio/log 2>&1 </dev/null &
trap "kill $!" EXIT
until code=$(studio invite --json 2>/dev/null | grep -o 'SAFELIGHT-[A-Z2-7]*'); do sleep 0.5; done

echo "- a VM installs the older version and joins, as cloud-init.yaml has it"
# file NAME: a file that cloud-init would write.
file() { awk -v path="/root/$1" '/- path:/ { on = $3 == path } /^[a-z]/ { on = 0 } on && /^      / { print substr($0, 7) }' /packages/cloud-init.yaml; }
file safelight-join >/root/safelight-join
file safelight.conf | sed -e "s,^package=[^ ]*,package=file://$old," -e "s/^sha256=[^ ]*/sha256=$(sha256sum "$old" | cut -d ' ' -f 1)/" \
  -e "s/^code=[^ ]*/code=$code/" -e 's,^drive=.*,drive=/elsewhere/photos\,media=cloud,' >/root/safelight.conf
mkdir /elsewhere
bash /root/safelight-join
[[ $(command -v safelight) == /usr/bin/safelight ]] || fail "the program is not on the path"
for file in man/man1/safelight.1.gz bash-completion/completions/safelight doc/safelight/copyright doc/safelight/README.md; do
  [[ -s /usr/share/$file ]] || fail "no $file"
done
grep -q '==== tokio ' /usr/share/doc/safelight/copyright || fail "the licences of libraries are missing"
! grep -q try-restart /asked || fail "a first installation restarts nothing"
[[ ! -e /etc/systemd/system/safelight.service ]] || fail "a second unit would hide the package's"
asked enable safelight.service
asked start safelight.service
grep -qxF 'ReadWritePaths=-/elsewhere/photos' /etc/systemd/system/safelight.service.d/drives.conf || fail "a drive is closed to the service"
[[ $(stat -c %U /var/lib/safelight/node.redb /elsewhere/photos/safelight/volume.json | sort -u) == safelight ]] || fail "root's files"
file safelight-gateway >/root/safelight-gateway
# As the service with its drop-in, and in a network from which no certificate authority is reached.
timeout 120 unshare --net bash -euo pipefail -c 'ip link set lo up
  setpriv --reuid safelight --regid safelight --clear-groups --inh-caps +net_bind_service --ambient-caps +net_bind_service \
    safelight --home /var/lib/safelight run >/gateway.log 2>&1 &
  trap "kill $!; wait" EXIT
  until runuser --user safelight -- safelight --home /var/lib/safelight nodes >/dev/null 2>&1; do sleep 0.5; done
  bash /root/safelight-gateway && : </dev/tcp/127.0.0.1/443' </dev/null || fail "the VM does not listen for clients"
state() { find /var/lib/safelight /elsewhere -type f -exec sha256sum {} + | sort; stat -c '%U %a' /var/lib/safelight; getent passwd safelight; }
state >/before
grep -q node.redb /before || fail "there is no library"

echo "- install the newer version over it"
: >/asked
dpkg --install "$new"
asked try-restart safelight.service
asked --user --machine=1000@ try-restart safelight.service
! grep -q disable /asked || fail "an update must not disable the service"
state | diff /before - || fail "an update changed home, drives or user"

echo "- remove it"
dpkg --purge safelight
asked disable --now safelight.service
[[ ! -e /usr/bin/safelight && ! -e /usr/lib/systemd/system/safelight.service ]] || fail "the program is still there"
state | diff /before - || fail "removing took data along"

echo "- the archive, and a service without the package"
tar -C /usr/local --strip-components 1 -xzf "$(ls /packages/*.tar.gz | grep -v -- -0.0.1-)"
/usr/local/bin/safelight service install --machine || [[ $? == 3 ]] || fail "the service is not installed"
grep -qxF 'ExecStart=/usr/local/bin/safelight run' /etc/systemd/system/safelight.service || fail "the unit names another program"
! command -v systemd-analyze >/dev/null || [[ -z $(systemd-analyze verify --man=no /etc/systemd/system/safelight.service 2>&1 | grep safelight) ]] ||
  fail "systemd does not take the unit"
state >/before
/usr/local/bin/safelight service uninstall --machine
[[ ! -e /etc/systemd/system/safelight.service ]] || fail "the unit is still there"
state | diff /before - || fail "the service took data along"
INSIDE
echo "deploy/test-package.sh: PASSED"
