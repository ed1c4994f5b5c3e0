# shellcheck shell=bash
#
# A toolchain that the user has installed.

# is_present SIGN: the second half of an entry of packages.sh.
is_present() {
  case "$1" in
    "") ;;
    /*) [[ -e "$1" ]] ;;
    *.py) python3 -c "import ${1%.py}" ;;
    *.h | *.hpp) "${CC:-g++}" -E -x c++ - <<<"#if !__has_include(<$1>)"$'\n#error\n#endif' ;;
    flatc) command -v "${FLATC:-flatc}" ;;
    *) command -v "$1" ;;
  esac >/dev/null 2>&1
}

# system_lacks ENTRY...: prints the signs that are not present.
system_lacks() {
  local entry
  # Without a compiler, nothing is known of the headers.
  is_present "${CC:-g++}" || return 0
  for entry in "$@"; do
    is_present "${entry#*:}" || echo "${entry#*:}"
  done
}

# bazel_version PROGRAM: prints nothing for a build that has no version, such as
# Debian's. This starts no server, and writes nothing to the checkout.
bazel_version() {
  local said
  said="$(CACHALOT_BAZEL_LAUNCHED=1 "$1" --version </dev/null)" || return
  [[ ! "${said}" =~ bazel\ ([0-9]+\.[0-9.]+) ]] || echo "${BASH_REMATCH[1]}"
}

# supported_bazel PROGRAM...: prints the first that is supported, and names
# those before it.
supported_bazel() {
  local candidate version previous=
  for candidate in "$@"; do
    [[ -x "${candidate}" && ! "${candidate}" -ef "${self:?}" && ! "${candidate}" -ef "${previous}" ]] || continue
    previous="${candidate}"
    if ! version="$(bazel_version "${candidate}")"; then
      say "not using ${candidate}: it fails with --version"
    elif [[ -n "${version}" && "${version}" != 4.2.* && "${version}" != 7.* ]]; then
      say "not using ${candidate}: it is Bazel ${version}, and Cachalot needs 4.2 or 7"
    else
      echo "${candidate}"
      return
    fi
  done
}
