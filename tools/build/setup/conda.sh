# shellcheck shell=bash
#
# Set-up from conda-forge, without root.

conda_dir() {
  local dir="${CACHALOT_CONDA_DIR:-${XDG_CACHE_HOME:-${HOME}/.cache}/cachalot-conda}"
  realpath -m "${dir/#\~\//${HOME}/}"
}

# Each version of environment.yml has its own environment. Bazel therefore sees
# a new compiler as a change, and installed programs keep their libraries.
conda_prefix() {
  echo "$(conda_dir)/$(sha256sum <"${setup:?}/environment.yml" | cut -c1-12)"
}

# An environment works only where it was created.
conda_is_ready() {
  local prefix
  prefix="$(conda_prefix)"
  [[ -x "${prefix}/bin/bazel-real" ]] && grep -qsxF "${prefix}" "${prefix}/.complete"
}

# Prints the installer, or fails. A shell's integration may leave the program
# off the PATH, and name it in a variable.
conda_installer() {
  local name
  for name in micromamba mamba conda "${MAMBA_EXE:-}" "${CONDA_EXE:-}"; do
    type -P "${name}" && return
  done
  return 1
}

# Creates the environment, unless another process does so first.
conda_create() (
  local prefix installer
  local -a packages
  prefix="$(conda_prefix)"
  installer="$(conda_installer)"
  [[ "${prefix}" != *[[:space:]:\"\'\\\$%#]* ]] ||
    fail "the compiler cannot work in ${prefix%/*}, which has a space or a special character; set CACHALOT_CONDA_DIR to another directory"
  if ! mkdir -p "${prefix%/*}" || [[ ! -w "${prefix%/*}" ]]; then
    fail "cannot write to ${prefix%/*}; set CACHALOT_CONDA_DIR to another directory"
  fi
  exec 9>"${prefix}.lock"
  if ! flock --nonblock 9; then
    say "waiting for another tools/bazel to create ${prefix}"
    flock 9
  fi
  ! conda_is_ready || return 0

  say "installing the toolchain from conda-forge in ${prefix}, which takes a few minutes"
  [[ -z "${remedy:-}" ]] || say "to do without it, ${remedy}"
  rm -rf "${prefix}" # what an interrupted attempt has left
  # The installers differ in which other channels `env create` adds.
  mapfile -t packages < <(sed -n '/^dependencies:/,$ s/^  - //p' "${setup}/environment.yml")
  CONDA_PKGS_DIRS="${CONDA_PKGS_DIRS:-${prefix%/*}/pkgs}" "${installer}" create --yes \
    --prefix "${prefix}" --override-channels --channel conda-forge "${packages[@]}" >&2 </dev/null ||
    fail "${installer} could not create the environment; correct the error above and run the command again"
  # Bazel takes its own files for damaged unless they are dated far ahead.
  find "${prefix}/share/bazel/install" -type f -exec touch -d '+20 years' {} +
  echo "${prefix}" >"${prefix}/.complete"
)

# Prints the options with which Bazel builds and tests in the environment.
conda_bazelrc() {
  local prefix="$1" path="$1/bin:/usr/bin:/bin"
  local -a install_bases=("${prefix}"/share/bazel/install/*/)
  # The package's helper programs find their libraries only from this place.
  echo "startup --install_base=${install_bases[0]%/} --server_javabase=${prefix}/lib/jvm"
  echo "common --repo_env=CC=${prefix}/bin/gcc --repo_env=FLATC=${prefix}/bin/flatc"
  echo "common --repo_env=PATH=${path}"
  echo "build --action_env=PATH=${path} --host_action_env=PATH=${path} --test_env=PATH=${path}"
  echo "build --test_env=TZDIR=${prefix}/share/zoneinfo"
  # For the tests that call tools/bazel.
  echo "build --test_env=CACHALOT_TOOLCHAIN=conda --test_env=CACHALOT_CONDA_DIR=${prefix%/*}"
}

# Writes PREFIX/bazelrc, and points the link `current` to the environment.
conda_activate() {
  local prefix options
  prefix="$(conda_prefix)"
  options="$(conda_bazelrc "${prefix}")"
  if [[ "$(cat "${prefix}/bazelrc" 2>/dev/null)" != "${options}" ]]; then
    echo "${options}" >"${prefix}/bazelrc.$$"
    mv "${prefix}/bazelrc.$$" "${prefix}/bazelrc"
  fi
  [[ "${prefix%/*}/current" -ef "${prefix}" ]] || ln -sfn "${prefix##*/}" "${prefix%/*}/current"
}
