#!/bin/bash
#
# build.sh PACKAGE FILE...: runs debhelper on the files that install.sh needs and
# those of this folder. The same files give the same bytes. CC names the compiler
# that has built them.

set -euo pipefail
umask 022

package="$(realpath -m "$1")"
shift
work="$(mktemp -d)"
trap 'rm -rf "${work}"' EXIT
for file in "$@"; do
  install -D "${file}" "${work}/source/${file#bazel-out/*/bin/}"
done
cd "${work}/source"

cp -r tools/install/debian debian
mv debian/{,cachalot.}cachalot-crontab.service
# debhelper would run an executable configuration file.
chmod a-x debian/control debian/cachalot.*
cat >debian/changelog <<TEXT
cachalot ($(sed -n 's/^Version: //p' tools/install/cachalot.pc)) unstable; urgency=medium

  * See tools/docs/changelog.md in the source.

 -- $(sed -n 's/^Maintainer: //p' debian/control)  Tue, 14 Nov 2023 22:13:20 +0000
TEXT
if ! DEB_RULES_REQUIRES_ROOT=no debian/rules binary >log 2>&1; then
  cat log >&2
  exit 1
fi
mv ../cachalot_*.deb "${package}"
