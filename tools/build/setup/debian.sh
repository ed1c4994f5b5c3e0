# shellcheck shell=bash
#
# Set-up from Debian's packages.

# missing PACKAGE...: prints those that are not installed.
missing() {
  local installed
  # Fails when dpkg has never heard of one of them: that one is missing too.
  installed=" $(dpkg-query --show --showformat='${Package}:${db:Status-Status} ' \
      "$@" 2>/dev/null || true)"
  local package
  for package in "$@"; do
    [[ "${installed}" == *" ${package}:installed "* ]] || echo "${package}"
  done
}

# apt_command PACKAGE...
apt_command() {
  echo "apt-get update && apt-get install -y --no-install-recommends $*"
}

# install PACKAGE...: fails if this user cannot install them.
install() {
  local -a as_root=(env)
  command -v apt-get >/dev/null || return 1
  if [[ "$(id -u)" != 0 ]]; then
    # sudo asks at the controlling terminal, even if the streams are redirected.
    if sudo -n true 2>/dev/null; then
      as_root=(sudo -n env)
    elif command -v sudo >/dev/null && (: </dev/tty) 2>/dev/null &&
        say "sudo is needed to install: $*" && sudo true; then
      as_root=(sudo env)
    else
      return 1
    fi
  fi

  say "installing missing packages: $*"
  as_root+=(DEBIAN_FRONTEND=noninteractive)
  # Everything goes to stderr: stdout belongs to Bazel. An update that fails is
  # no reason to stop, since the lists at hand may do.
  "${as_root[@]}" apt-get -q -o DPkg::Lock::Timeout=600 update >&2 ||
    say "apt-get update failed; trying with the package lists at hand"
  if ! "${as_root[@]}" apt-get -q -o DPkg::Lock::Timeout=600 \
      install -y --no-install-recommends "$@" >&2; then
    say "could not install the missing packages"
    return 1
  fi
}

# Derivatives have dpkg too, but other packages. The variable is for the tests.
is_debian() {
  grep -qsE '^ID="?debian"?$' "${CACHALOT_OS_RELEASE:-/etc/os-release}"
}
