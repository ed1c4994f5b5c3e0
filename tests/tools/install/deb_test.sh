#!/bin/bash
#
# deb_test.sh [FORMER_PACKAGE]
#
# The Debian package: its contents; and, for root, its life in a throw-away copy
# of this machine's files. Without FORMER_PACKAGE, the upgrade starts from the
# same package with a lower version.

set -euxo pipefail
export PATH="${PATH}:/usr/sbin:/sbin"

# These run within that copy.
check() { cachalot agent --config /etc/cachalot/cachalot.toml --check-config "$@" 2>&1; }

# What systemd does with the unit.
start() {
  install -d -o cachalot -g cachalot /run/cachalot /var/lib/cachalot
  setpriv --reuid cachalot --regid cachalot --clear-groups --no-new-privs \
    $(sed -n 's/^ExecStart=//p' /lib/systemd/system/cachalot.service) &
  cachalot init --timeout 30s
}

stop() {
  kill $!
  wait $!
}

installation() {
  # The machine may have Cachalot installed, or the state of an agent.
  dpkg --purge --force-depends cachalot
  rm -rf /etc/cachalot /var/lib/cachalot

  dpkg --install /tmp/new.deb
  [[ "$(cachalot status 2>&1)" == *"systemctl status cachalot"* ]]
  [[ "$(check)" == *"valid for the user cachalot" ]]
  cp /etc/cachalot/cachalot.toml /tmp/copy.toml
  sed '$a zone = "west"' /tmp/copy.toml >/tmp/draft.toml
  for file in cachalot.toml /tmp/{copy,draft}.toml; do
    [[ "$(cd /etc/cachalot && cachalot agent --config "${file}" --check-config)" == "$(check)" ]]
  done
  cachalot key generate --key-file /etc/cachalot/key
  [[ "$(check --key-file /etc/cachalot/key)" == */etc/cachalot/key*ermission* ]]
  rm /etc/cachalot/key
  start
  check
  /usr/bin/python3 -c 'import cachalot; cachalot.connect().lock("job").release()'
  /usr/bin/python3 -c 'import ctypes; ctypes.CDLL("libcachalot.so.0")'
  setpriv --reuid nobody --regid cachalot --clear-groups cachalot run job -- true
  [[ "$(setpriv --reuid nobody --regid nogroup --clear-groups cachalot status 2>&1)" == *usermod* ]]
  # Any user could have made the directory now.
  chmod 1777 /run
  cachalot status && exit 1
  cachalot status --agent-user cachalot
  chmod 755 /run
  stop

  dpkg --remove cachalot
  [[ ! -e /usr/bin/cachalot && ! -e /usr/lib/python3/dist-packages/cachalot ]]
  [[ -e /etc/cachalot/cachalot.toml && -e /var/lib/cachalot/7946 ]]
  dpkg --purge cachalot
  [[ ! -e /etc/cachalot && ! -e /var/lib/cachalot/7946 ]]
}

upgrade() {
  if [[ ! -e /tmp/old.deb ]]; then
    dpkg-deb --raw-extract /tmp/new.deb /tmp/old
    sed -i 's/^Version: .*/&~1/' /tmp/old/DEBIAN/control
    dpkg-deb -Znone --build /tmp/old /tmp/old.deb
  fi
  dpkg --install /tmp/old.deb
  start
  cachalot run job --wait 20s -- cachalot value job --set kept --stay
  echo 'name = "edited"' >>/etc/cachalot/cachalot.toml
  # As the guide of 0.13.0 has installed it.
  cachalot key generate --key-file /etc/cachalot/key
  chgrp cachalot /etc/cachalot/key
  chmod 640 /etc/cachalot/key
  echo 'key-file = "/etc/cachalot/key"' >>/etc/cachalot/cachalot.toml
  apt-get install -y --no-install-recommends /tmp/new.deb < /dev/null
  [[ "$(stat -c %U:%a /etc/cachalot/key)" == cachalot:600 ]]
  [[ "$(cachalot --version)" == *"$(dpkg-deb --field /tmp/new.deb Version)"* ]]
  check
  stop
  start
  [[ "$(cachalot status)" == *edited* ]]
  [[ "$(cachalot value job)" == kept ]]
  stop
}

# Within namespaces of its own.
copy_machine() {
  mount -t tmpfs none "${TEST_TMPDIR}"
  cd "${TEST_TMPDIR}"
  mkdir upper scratch copy
  mount -t overlay none -o lowerdir=/,upperdir=upper,workdir=scratch copy
  mount -t proc none copy/proc
  mount -t tmpfs -o mode=755 none copy/run
  mount -t tmpfs none copy/tmp
  mount -t tmpfs -o mode=755 none copy/usr/local
  mount --rbind /dev copy/dev
  # Only Debian's libraries, as on a machine without the compiler.
  find copy/etc/ld.so.conf.d -type f ! -name '*-linux-gnu.conf' -delete
  ldconfig -r copy
  ip link set lo up
  cp "${package}" copy/tmp/new.deb
  [[ -z "${former}" ]] || cp "${former}" copy/tmp/old.deb
}

tests/runner/needs.sh "every case" debian-toolchain || exit $(($? != 77))
former="${1:+$(realpath -e "$1")}"
package="$(realpath tools/install/debian/cachalot.deb)"
contents="$(dpkg-deb --contents "${package}")"
for file in usr/share/cachalot/cachalot.toml lib/systemd/system/cachalot{,-crontab}.service \
    usr/{bin/cachalot,include/cachalot/coordinator.h,lib/libcachalot.so.0} \
    usr/share/{man/man1/cachalot.1.gz,bash-completion/completions/cachalot} \
    usr/share/{cachalot/alerts.yaml,doc/cachalot/{copyright,manual/kubernetes.md$}}; do
  grep -q " root/root .* \./\(usr/\)\?${file}" <<<"${contents}"
done
[[ "$(dpkg-deb --field "${package}" Depends)" == *libssl3*libzstd1* ]]
# Debian's libstdc++ is older than that of the compiler.
dpkg-deb --extract "${package}" "${TEST_TMPDIR}/files"
[[ ! "$(objdump -p "${TEST_TMPDIR}/files/usr/bin/cachalot")" =~ GLIBCXX|libstdc|libgcc ]]
[[ "$(dpkg-deb --info "${package}" shlibs)" != *libstdc* ]]
# Each Debian release has other versions of these.
[[ ! "$(dpkg-deb --field "${package}" Depends)" =~ libabsl|libutf8proc ]]
[[ "$(dpkg-deb --field "${package}" Built-Using)" == *nlohmann-json3* ]]
dpkg-deb --fsys-tarfile "${package}" | tar -xO --wildcards '*/cachalot.service' |
  grep '^RuntimeDirectoryPreserve=yes'
# Every cluster has edited its configuration. If that were a conffile, dpkg would ask which
# version to keep after any change, even of a comment, and unattended upgrades would fail.
[[ "${contents}" != *etc/cachalot/cachalot.toml* ]]

tests/runner/needs.sh "installing the package" overlay-of-root || exit $(($? != 77))
export former package
export -f copy_machine check start stop installation upgrade
unshare --mount --net --pid --kill-child bash -euxo pipefail -c \
  'copy_machine; TMPDIR=/tmp chroot copy bash -euxo pipefail -c "installation; upgrade"'
