#!/bin/bash
#
# Runs the README's commands on the current commit in a new Debian root that
# has only git and micromamba, so conda-forge supplies the toolchain. Needs root,
# debootstrap and micromamba.
#
#   tests/fresh_debian.sh RELEASE [root|user]      RELEASE: bookworm or trixie
#
# `user` runs them as an ordinary user. MIRROR names a Debian mirror.
# The commands have their own process and mount namespaces, so their signals
# reach nothing outside, and no mount is left behind.

set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
micromamba="$(type -P micromamba || true)"
export PATH=/usr/sbin:/usr/bin:/sbin:/bin

readonly who="${2:-root}"
if (($# < 1 || $# > 2)) || [[ ! "${who}" =~ ^(root|user)$ ]]; then
  echo "usage: tests/fresh_debian.sh bookworm|trixie [root|user]" >&2
  exit 2
fi
if ((EUID != 0)) || [[ -z "${micromamba}" ]] || ! command -v debootstrap > /dev/null; then
  echo "tests/fresh_debian.sh: install debootstrap and micromamba, and run this as root" >&2
  exit 2
fi

root="$(mktemp -d "${TMPDIR:-/var/tmp}/fresh-debian.XXXXXX")"
trap 'rm -rf --one-file-system "${root}"' EXIT
chmod 755 "${root}"
readonly isolated=(unshare --mount --pid --kill-child --mount-proc setsid --wait)

"${isolated[@]}" debootstrap --variant=minbase --include=git,ca-certificates "$1" "${root}" ${MIRROR:+"${MIRROR}"}
cp /etc/hosts "${root}/etc/"
install "${micromamba}" "${root}/usr/local/bin/"
apt-config dump Acquire::http Acquire::https > "${root}/etc/apt/apt.conf.d/50proxy"
git clone --quiet --no-hardlinks . "${root}/src"

# enter ROOT USER
enter() {
  mount --bind "$1" "$1"
  cd "$1"
  mount -t proc proc proc
  mount --rbind /sys sys
  mount --rbind /dev dev
  # Under chroot, the kernel would refuse user namespaces.
  pivot_root . mnt
  umount --lazy /mnt
  if [[ "$2" != root ]]; then
    useradd --create-home --shell /bin/bash "$2"
    chown -R "$2:" /src
  fi
  runuser --login "$2" --command \
    'cd /src && time tools/bazel run //tools:demo && time tools/bazel test //tests:quick && time tools/bazel test //...'
}

# Bash remains process 1, and reaps orphans.
env -i PATH="${PATH}" "${isolated[@]}" \
  bash -ec "$(declare -f enter); enter \"\$@\"; exit" - "${root}" "${who}"
