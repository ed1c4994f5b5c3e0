#!/bin/bash
#
# tools/bazel against a made-up machine: dpkg-query, apt-get, sudo, id and the
# real Bazel are scripts in a folder of ours, which is all of PATH but coreutils.

set -uo pipefail

readonly wrapper="${PWD}/tools/bazel"
failures=0

# command NAME BODY: puts a command on the made-up machine.
command_that() {
  printf '#!/bin/bash\n%s\n' "$2" > "${machine}/$1"
  chmod +x "${machine}/$1"
}

# A machine on which everything is installed, and nobody may become root.
new_machine() {
  machine="$(mktemp -d "${TEST_TMPDIR}/machine.XXXX")"
  local tool
  for tool in bash cat chmod cp cut env find flock getent grep ln mkdir mktemp mv readlink realpath rm \
      sed sha256sum sort touch; do
    ln -s "$(command -v "${tool}")" "${machine}/${tool}"
  done
  command_that dpkg-query 'for p in "${@:3}"; do printf "%s:installed " "$p"; done'
  command_that id 'echo 1000'
  command_that sudo 'exit 1'
  command_that apt-get 'echo "apt-get $*" >> "${0%/*}/apt-log"; exit "${APT_EXIT:-0}"'
  command_that real-bazel 'echo "bazel ran: $* HOME=${HOME}"'
  with_compiler 16.1.0
  command_that cmake 'echo "cmake version 4.4.0"'
  command_that node 'echo v26.0.0'
  : > "${machine}/apt-log"
  echo ID=debian > "${machine}/os-release"
  launcher=(setsid --wait)  # without a terminal
}

# with_compiler VERSION [COMMAND]: COMMAND is what it does instead of compiling.
with_compiler() {
  command_that gcc '[[ "$1" == -dumpfullversion ]] && echo '"$1"' || echo "${0%/*}/libgcc.a"'
  command_that g++ '[[ "$1" != -dumpfullversion ]] || { echo '"$1"'; exit; }; '"${2:-exit 0}"
}

without_package() {
  command_that dpkg-query \
    'for p in "${@:3}"; do [[ $p == '"$1"' ]] || printf "%s:installed " "$p"; done; exit 1'
}

# bazel_of NAME VERSION
bazel_of() {
  command_that "$1" '[[ "$1" == --version ]] && echo "bazel '"$2"'" || echo "${0##*/} ran: $*"'
}

# Without a compiler or Bazel.
on_another_distribution() {
  printf 'ID=ubuntu\nID_LIKE=debian\n' > "${machine}/os-release"
  rm "${machine}"/{gcc,g++}
  settings=(BAZEL_REAL= PATH="${wrapper%/*}:${machine}")
}

with_own_compiler() {
  with_compiler 16.1.0
  command_that flatc 'exit 0'
}

# with_installer NAME
with_installer() {
  bazel_of packaged-bazel 7.7.1
  command_that "$1" '[[ ! -e "$4" && "$*" == *" conda-forge bazel=7 "* ]] &&
    mkdir -p "$4"/{bin,share/bazel/install/key} && cp "${0%/*}/packaged-bazel" "$4/bin/bazel-real" &&
    echo installed && exit "${CONDA_EXIT:-0}"'
}

# run [NAME=VALUE...] ARGUMENT...: leaves `stdout`, `stderr` and `code`.
run() {
  stdout="$("${launcher[@]}" env -i PATH="${machine}" HOME=/nowhere XDG_CACHE_HOME="${machine}/cache" \
      CACHALOT_OS_RELEASE="${machine}/os-release" \
      BAZEL_REAL="${machine}/real-bazel" "${settings[@]}" \
      "${wrapper}" "$@" 2> "${machine}/stderr")"
  code=$?
  stderr="$(<"${machine}/stderr")"
}

expect() {  # WHAT TEXT PATTERN
  if [[ "$2" != $3 ]]; then
    echo "${FUNCNAME[1]}: $1 is \"$2\", not like \"$3\""
    failures=$((failures + 1))
  fi
}

asks_only_dpkg_while_nothing_is_missing() {
  run test //...
  expect "exit code" "${code}" 0
  expect "stdout" "${stdout}" "bazel ran: *own_path.bazelrc test * //... HOME=/nowhere"
  expect "stderr" "${stderr}" ""
  expect "apt" "$(<"${machine}/apt-log")" ""
}

installs_what_is_missing_as_root() {
  without_package libabsl-dev
  command_that id 'echo 0'
  run build //...
  expect "exit code" "${code}" 0
  expect "stdout" "${stdout}" "bazel ran:*"
  expect "stderr" "${stderr}" "*installing missing packages: libabsl-dev*"
  expect "apt" "$(<"${machine}/apt-log")" \
    "*update*install -y --no-install-recommends libabsl-dev"
}

goes_on_without_a_network_when_apt_has_lists() {
  without_package libabsl-dev
  command_that id 'echo 0'
  command_that apt-get '[[ "$*" != *update ]]'
  run build //...
  expect "exit code" "${code}" 0
  expect "stderr" "${stderr}" "*apt-get update failed*"
}

names_the_command_to_type_where_it_may_not_install() {
  without_package libgtest-dev
  run build //...
  expect "exit code" "${code}" 1
  expect "stdout" "${stdout}" ""
  expect "stderr" "${stderr}" \
    "*apt-get update && apt-get install -y --no-install-recommends libgtest-dev"
}

uses_sudo_that_asks_for_no_password() {
  without_package libgtest-dev
  command_that sudo 'shift; exec "$@"'
  ln -s /bin/true "${machine}/true"
  run build //...
  expect "exit code" "${code}" 0
  expect "apt" "$(<"${machine}/apt-log")" "*libgtest-dev"
}

a_program_needs_nothing_that_only_tests_need() {
  without_package golang-go
  run run -c opt //tools:demo -k -- --any //tests/flag
  expect "exit code" "${code}" 0
  expect "stdout" "${stdout}" "bazel ran: * run -c opt //tools:demo*"
  run build -c opt //tools:deb
  expect "exit code" "${code}" 0
  run test //tools:demo
  expect "exit code" "${code}" 1
  run build //tools:demo //tests/io/os:clock_test
  expect "exit code" "${code}" 1
  run build --config=clang //tools:demo
  expect "exit code" "${code}" 1
  run run //tools:mutants
  expect "exit code" "${code}" 1
  expect "stderr" "${stderr}" "*golang-go*"
  new_machine
  without_package libabsl-dev
  run run //tools:demo
  expect "exit code" "${code}" 1
  expect "stderr" "${stderr}" "*install*libabsl-dev"
}

lets_sudo_ask_only_at_a_terminal() {
  without_package libgtest-dev
  command_that sudo '[[ "$1" != -n ]] && echo Password: && exec "$@"'
  ln -s /bin/true "${machine}/true"
  run build //...
  expect "exit code" "${code}" 1
  expect "stdout" "${stdout}" ""
  tests/runner/needs.sh "${FUNCNAME[0]}" terminal || {
    expect "exit code of needs.sh" "$?" 77
    return
  }
  launcher=(python3 -ISc 'import pty, sys; pty.spawn(sys.argv[1:])')
  run build //... < /dev/null
  expect "terminal" "${stdout}" "*libgtest-dev*Password:*bazel ran: * build*"
  expect "apt" "$(<"${machine}/apt-log")" "*libgtest-dev"
}

only_the_second_stage_needs_linters_clang_and_a_browser() {
  local package
  for package in chromium default-jdk-headless maven mypy clang-tidy-22; do
    without_package "${package}"
    run test //...
    expect "exit code" "${code}" 0
    run test --config=second_stage //tests/lint:lint_test
    expect "stderr" "${stderr}" "*install*${package}"
  done
  without_package clang-22
  run test --config clang //...
  expect "stderr" "${stderr}" "*install*clang-22"
}

gives_clang_the_library_of_gcc() {
  command_that clang-22 'echo "clang ran: $*"'
  command_that real-bazel '[[ "$1" == --version ]] || cachalot-clang -c a.cc'
  run build --config=clang //...
  expect "stdout" "${stdout}" "clang ran: --gcc-install-dir=$(realpath "${machine}") -c a.cc"
}

names_an_old_compiler_in_one_line_or_takes_conda() {
  with_compiler 12.2.0
  without_package libabsl-dev
  command_that id 'echo 0'
  run run //tools:demo
  expect "exit code" "${code}" 1
  expect "stderr" "${stderr}" "*micromamba* Or put on the PATH: GCC 16 (gcc is 12.2.0)"
  expect "lines" "$(wc -l <<< "${stderr}")" 1
  with_installer micromamba
  run run //tools:demo
  expect "stdout" "${stdout}" "bazel-real ran: *"
  run run -c opt //tools:release
  expect "stderr" "${stderr}" "*put on the PATH: GCC 16 (gcc is 12.2.0)"
  expect "apt" "$(<"${machine}/apt-log")" ""
}

requires_cmake_and_node_where_they_are_used() {
  command_that cmake 'echo "cmake version 3.25.1"'
  command_that node 'echo v18.20.4'
  run run //tools:install
  expect "exit code" "${code}" 0
  run test //...
  expect "stderr" "${stderr}" "*PATH: CMake 4.4 (cmake is 3.25.1)"
  run run -c opt //tools:release
  expect "stderr" "${stderr}" "*PATH: Node.js 26 (node is 18.20.4)"
  command_that cmake 'echo "cmake version 4.10.0"'
  run test //...
  expect "exit code" "${code}" 0
}

names_what_is_missing_on_another_distribution() {
  on_another_distribution
  command_that id 'echo 0'
  with_compiler 16.1.0 '! grep -q zstd.h'
  run run //tools:demo
  expect "exit code" "${code}" 1
  expect "stderr" "${stderr}" "*micromamba*https://*lacks: flatc, zstd.h, Bazel 7"
  expect "lines" "$(wc -l <<< "${stderr}")" 1
  bazel_of bazel 7.4.1
  settings+=(CACHALOT_TOOLCHAIN=system)
  run run //tools:demo
  expect "stdout" "${stdout}" "bazel ran: * run //tools:demo"
  expect "stderr" "${stderr}" "*continuing without flatc, zstd.h"
  expect "apt" "$(<"${machine}/apt-log")" ""
}

prefers_the_own_toolchain_to_conda() {
  on_another_distribution
  with_own_compiler
  with_installer micromamba
  bazel_of real-bazel 7.7.1
  # Like Bazelisk, it calls the wrapper again.
  command_that bazelisk "BAZEL_REAL=${machine}/real-bazel exec ${wrapper}"' "$@"'
  run run //tools:demo
  expect "stdout" "${stdout}" "real-bazel ran: *system.bazelrc *bazel7.bazelrc run //tools:demo"
  expect "stderr" "${stderr}" ""
  settings+=(CACHALOT_TOOLCHAIN=conda)
  run run //tools:demo
  expect "stdout" "${stdout}" "bazel-real ran: *"
  settings+=(CACHALOT_TOOLCHAIN=)
  run run //tools:demo
  expect "stdout with an environment" "${stdout}" "bazel-real ran: *"
  settings+=(CACHALOT_TOOLCHAIN=nix)
  run run //tools:demo
  expect "stderr" "${stderr}" '*"nix"; set it to debian, system or conda'
}

names_an_unsupported_bazel_and_does_not_run_it() {
  on_another_distribution
  with_own_compiler
  bazel_of bazel 9.0.0
  run run //tools:demo
  expect "exit code" "${code}" 1
  expect "stdout" "${stdout}" ""
  expect "stderr" "${stderr}" "*${machine}/bazel: it is Bazel 9.0.0, and Cachalot needs 4.2 or 7*"
  bazel_of bazelisk "$(sed -n 's/^USE_BAZEL_VERSION=//p' .bazeliskrc)"
  run run //tools:demo
  expect "stdout" "${stdout}" "bazelisk ran: *bazel7.bazelrc*"
}

creates_the_conda_environment_once_with_any_installer() {
  local installer
  for installer in micromamba mamba conda; do
    new_machine
    on_another_distribution
    with_installer "${installer}"
    run run //tools:demo
    expect "stdout" "${stdout}" "bazel-real ran: *=${machine}/cache/cachalot-conda/*/bazelrc * run //tools:demo"
    rm "${machine}/${installer}"
    run test //...
    expect "stdout" "${stdout}" "bazel-real ran: * test * //..."
    expect "stderr" "${stderr}" ""
    expect "options" "$(<"${machine}/cache/cachalot-conda/current/bazelrc")" "*CC=${machine}/cache/*/bin/gcc*"
  done
}

repeats_a_conda_installation_that_has_failed() {
  on_another_distribution
  with_installer micromamba
  settings+=(CONDA_EXIT=1)
  run run //tools:demo
  expect "exit code" "${code}" 1
  expect "stderr" "${stderr}" "*could not create the environment*"
  settings+=(CONDA_EXIT=0)
  run run //tools:demo
  expect "stdout" "${stdout}" "bazel-real ran: *"
  mv "${machine}"/{cache/cachalot-conda,moved}
  settings+=(HOME="${machine}" "CACHALOT_CONDA_DIR=~/moved")
  run --batch test //...
  expect "stderr" "${stderr}" "*installing * in ${machine}/moved/*lacks: GCC 16 (there is no gcc)*"
  expect "stdout" "${stdout}" "* --batch test --build_event_json_file=*"
  settings+=(CACHALOT_CONDA_DIR="${machine}/a b")
  run run //tools:demo
  expect "stderr" "${stderr}" "*has a space*CACHALOT_CONDA_DIR*"
}

uses_conda_on_debian_only_without_root() {
  without_package libabsl-dev
  with_installer micromamba
  command_that id 'echo 0'
  run run //tools:demo
  expect "stdout" "${stdout}" "bazel ran: * run*"
  command_that id 'echo 1000'
  run run //tools:demo
  expect "stdout" "${stdout}" "bazel-real ran: *"
  run build -c opt //tools:deb
  expect "exit code" "${code}" 1
  expect "stderr" "${stderr}" "*needs more than the conda-forge toolchain*libabsl-dev"
}

lists_skipped_tests_and_keeps_the_exit_code() {
  mkdir "${machine}/a b"
  echo "SKIPPED //a: why" > "${machine}/a b/test.warnings"
  command_that real-bazel '[[ "$1" != --version ]] || exit 0
    echo "\"file://${0%/*}/a%20b/test.warnings\"" > "${3#*=}"; exit 3'
  run test //...
  expect "exit code" "${code}" 3
  expect "stderr" "${stderr}" "SKIPPED //a: why"
}

passes_a_signal_on_to_the_tests() {
  mkfifo "${machine}/silence"
  command_that real-bazel '[[ "$1" != --version ]] || exit 0
    trap "exit 8" TERM; kill -TERM "${PPID}"; read -rt 20 <> "${0%/*}/silence"'
  run test //...
  expect "exit code" "${code}" 8
}

builds_a_package_only_with_debians_toolchain() {
  on_another_distribution
  with_own_compiler
  bazel_of bazel 7.4.1
  settings+=(CACHALOT_TOOLCHAIN=system)
  run build //tools:deb
  expect "stdout" "${stdout}" ""
  expect "stderr" "${stderr}" "*run it on Debian*"
}

fails_when_the_installation_fails() {
  without_package libgtest-dev
  command_that id 'echo 0'
  settings=(APT_EXIT=100)
  run build //...
  expect "exit code" "${code}" 1
  expect "stdout" "${stdout}" ""
  expect "stderr" "${stderr}" "*could not install*"
}

finds_a_home_when_there_is_none() {
  command_that id 'echo 4242'  # a user without an entry, as in containers
  stdout="$(env -i PATH="${machine}" BAZEL_REAL="${machine}/real-bazel" \
      CACHALOT_OS_RELEASE="${machine}/os-release" "${wrapper}" version 2>&1)"
  expect "stdout" "${stdout}" "bazel ran: * version HOME=/tmp"
}

for behaviour in \
    asks_only_dpkg_while_nothing_is_missing \
    installs_what_is_missing_as_root \
    goes_on_without_a_network_when_apt_has_lists \
    names_the_command_to_type_where_it_may_not_install \
    uses_sudo_that_asks_for_no_password \
    a_program_needs_nothing_that_only_tests_need \
    lets_sudo_ask_only_at_a_terminal \
    only_the_second_stage_needs_linters_clang_and_a_browser \
    gives_clang_the_library_of_gcc \
    names_an_old_compiler_in_one_line_or_takes_conda \
    requires_cmake_and_node_where_they_are_used \
    names_what_is_missing_on_another_distribution \
    prefers_the_own_toolchain_to_conda \
    names_an_unsupported_bazel_and_does_not_run_it \
    creates_the_conda_environment_once_with_any_installer \
    repeats_a_conda_installation_that_has_failed \
    uses_conda_on_debian_only_without_root \
    lists_skipped_tests_and_keeps_the_exit_code \
    passes_a_signal_on_to_the_tests \
    builds_a_package_only_with_debians_toolchain \
    fails_when_the_installation_fails \
    finds_a_home_when_there_is_none; do
  new_machine
  settings=()
  echo "${behaviour}"
  "${behaviour}"
done
exit $((failures > 0))
