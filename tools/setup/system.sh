# shellcheck shell=bash
#
# A toolchain that the user has installed.

# is_present SIGN: the second half of an entry.
is_present() {
  case "$1" in
    "") ;;
    /*) [[ -e "$1" ]] ;;
    *.py) /usr/bin/python3 -c "import ${1%.py}" ;;
    *.h | *.hpp) "${CC:-g++}" -E -x c++ - <<<"#if !__has_include(<$1>)"$'\n#error\n#endif' ;;
    *) command -v "$1" ;;
  esac >/dev/null 2>&1
}

# name_missing ENTRY...
name_missing() {
  local entry
  for entry in "$@"; do
    is_present "${entry#*:}" ||
      say "${entry#*:} is missing; install your distribution's equivalent of Debian's ${entry%%:*}"
  done
}

# Prints the first Bazel on the PATH that is not tools/bazel.
bazel_on_path() {
  local candidate
  while read -r candidate; do
    [[ "${candidate}" -ef "${self:?}" ]] || break
  done < <(type -aP bazel bazelisk)
  echo "${candidate}"
}
