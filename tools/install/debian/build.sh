#!/bin/bash
#
# build.sh PACKAGE FILE...: makes the Debian package of the files that
# install.sh needs and those of this folder. The same files give the same bytes.

set -euo pipefail
umask 022

package="$(realpath -m "$1")"
shift
work="$(mktemp -d)"
trap 'rm -rf "${work}"' EXIT
for file in "$@"; do
  install -D "${file}" "${work}/${file#bazel-out/*/bin/}"
done
cd "${work}"

readonly here=tools/install/debian root=debian/cachalot
tools/install/install.sh --prefix=/usr --destdir="${work}/${root}" >/dev/null
# That name is too general for /usr/bin.
find "${root}" -name 'simulate*' -delete
gzip -9n "${root}"/usr/share/man/man1/*
binaries=("${root}/usr/bin/cachalot" "${root}"/usr/lib/libcachalot.so.*.*)
strip --strip-unneeded "${binaries[@]}"
install -D -m 644 -t "${root}/etc/cachalot" "${here}/cachalot.toml"
install -D -m 644 -t "${root}/lib/systemd/system" "${here}/cachalot.service"
install -D -m 644 -t "${root}/usr/share/cachalot" tools/monitor/{alerts.yaml,dashboard.json}
install -D -m 755 -t "${root}/DEBIAN" "${here}"/{postinst,prerm,postrm}
echo /etc/cachalot/cachalot.toml >"${root}/DEBIAN/conffiles"
echo 'activate-noawait ldconfig' >"${root}/DEBIAN/triggers"

touch debian/control  # dpkg-shlibdeps looks for it
depends="$(dpkg-shlibdeps --warnings=0 -O "${binaries[@]}")"
cat >"${root}/DEBIAN/control" <<TEXT
Package: cachalot
Version: $(sed -n 's/^Version: //p' tools/install/cachalot.pc)
Architecture: $(dpkg --print-architecture)
Maintainer: The Cachalot authors
Section: net
Priority: optional
Installed-Size: $(du -sk --apparent-size "${root}" | cut -f 1)
Depends: ${depends#*=}, passwd
Suggests: libabsl-dev, libssl-dev, libzstd-dev, python3
Description: distributed locks without a central server
 The agent and its command line, the library with its headers for C++ and C,
 and the package for Python.
TEXT
SOURCE_DATE_EPOCH=1700000000 \
  dpkg-deb --root-owner-group -Zgzip -z6 --build "${root}" "${package}" >/dev/null
