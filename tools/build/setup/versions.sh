# shellcheck shell=bash
#
# The programs that the user installs, because Debian's are too old.

# required_programs ARGUMENT...: prints those that this command line needs, each
# with its option for the version, its name and its lowest version.
required_programs() {
  echo "${CC:-gcc} -dumpfullversion GCC 16"
  [[ -n "${CC:-}" ]] || echo "g++ -dumpfullversion GCC 16"
  needs_programs_only "$@" || echo "cmake --version CMake 4.4"
  ! needs_node "$@" || echo "node --version Node.js 26"
}

# unmet_versions ARGUMENT...: prints a line such as "GCC 16 (gcc is 12.2.0)" for
# each required program that is missing or older.
unmet_versions() {
  local program option name lowest named=
  while read -r program option name lowest; do
    [[ "${name}" != "${named}" ]] || continue
    if ! command -v "${program}" >/dev/null; then
      echo "${name} ${lowest} (there is no ${program})"
    elif [[ ! "$("${program}" "${option}" 2>/dev/null </dev/null)" =~ [0-9]+(\.[0-9]+)+ ]]; then
      echo "${name} ${lowest} (${program} is another program)"
    elif ! sort --check=quiet --version-sort <<<"${lowest}"$'\n'"${BASH_REMATCH[0]}"; then
      echo "${name} ${lowest} (${program} is ${BASH_REMATCH[0]})"
    else
      continue
    fi
    named="${name}"
  done < <(required_programs "$@")
}

# Whether the PATH of .bazelrc would give the tests other programs than the user's.
has_programs_elsewhere() {
  local path
  while read -r path; do
    [[ "${path}" == "$(PATH=/usr/local/bin:/usr/bin:/bin type -P "${path##*/}")" ]] || return 0
  done < <(type -P gcc g++ cmake node)
  return 1
}

# Puts `cachalot-clang` on the PATH for --config=clang. It is clang 22 with the
# libstdc++ of the required GCC, where clang alone would take Debian's.
provide_clang() {
  local folder="${XDG_CACHE_HOME:-${HOME}/.cache}/cachalot-clang" libgcc
  libgcc="$(realpath "$("${CC:-gcc}" -print-libgcc-file-name)")"
  mkdir -p "${folder}"
  printf '#!/bin/bash\nexec clang-22 --gcc-install-dir=%q "$@"\n' "${libgcc%/*}" >"${folder}/$$"
  chmod +x "${folder}/$$"
  mv "${folder}/$$" "${folder}/cachalot-clang"
  PATH="${PATH}:${folder}"
}
