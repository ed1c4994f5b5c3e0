#!/bin/bash
#
# notices.sh [--debian] PACKAGE...: prints the copyright file of each Debian
# package, and the licences that those files refer to. --debian leaves out the
# latter, which every Debian has. The package `gcc` stands for the runtime
# libraries of the compiler in CC, whose licence is that of Debian's libstdc++6.

set -euo pipefail

heading() {
  printf '\n%s\n%s\n\n' "$1" "${1//?/=}"
}

name_and_version() {
  if [[ "$1" == gcc ]]; then
    echo "gcc $("${CC:?}" -dumpfullversion)"
  else
    # shellcheck disable=SC2016 # dpkg-query expands the fields
    dpkg-query --show --showformat='${source:Package} ${source:Version}' "$1"
  fi
}

is_for_debian=false
if [[ "${1:-}" == --debian ]]; then
  is_for_debian=true
  shift
fi
files=()
for package in "$@"; do
  file="/usr/share/doc/${package/#gcc/libstdc++6}/copyright"
  if [[ -r "${file}" ]]; then
    files+=("${file}")
    heading "$(name_and_version "${package}")"
    cat "${file}"
  else
    heading "${package}"
    echo "The machine of this build lacks ${file}. Add the notice of this library before you distribute the build."
  fi
done
! "${is_for_debian}" || exit 0
{ grep -ohE '/usr/share/common-licenses/[A-Za-z0-9.-]*[A-Za-z0-9]' /dev/null "${files[@]}" || true; } |
  sort -u | while read -r licence; do
    [[ -r "${licence}" ]] || continue
    heading "${licence}"
    cat "${licence}"
  done
