#!/bin/bash
#
# Installs, and then builds and runs programs of others that know nothing but
# the installed tree: with g++ and pkg-config, and with CMake.

set -euo pipefail

readonly install="${PWD}/tools/install/install"
readonly outside="${PWD}/tests/tools/install/outside.cc"
readonly simulated="${PWD}/tests/tools/install/outside_simulation.cc"
readonly c_program="${PWD}/tests/io/api/c_program_test.c"
readonly cmake_lists="${PWD}/tests/tools/install/outside_cmake.txt"
readonly prefix="${TEST_TMPDIR}/prefix"
readonly work="${TEST_TMPDIR}/elsewhere"

fail() {
  echo "FAILED: $*"
  exit 1
}

# expect_output PATTERN COMMAND...
expect_output() {
  local pattern="$1" output
  shift
  output="$("$@" 2>&1)" || fail "$* says: ${output}"
  # shellcheck disable=SC2053
  [[ "${output}" == ${pattern} ]] || fail "$* says: ${output}"
}

refuses_what_it_does_not_know() {
  local code=0 output
  output="$("${install}" --prefix=relative/path 2>&1)" || code=$?
  [[ ${code} == 2 && "${output}" == *"must be absolute"* ]] || fail "${output}"
  code=0
  output="$("${install}" 2>&1)" || code=$?
  [[ ${code} == 2 && "${output}" == *"--prefix=DIR"* ]] || fail "${output}"
}

installs_twice_with_the_same_result() {
  expect_output "cachalot *.*.* is installed in ${prefix}" "${install}" --prefix="${prefix}"
  local before
  before="$(cd "${prefix}" && find . | sort)"
  "${install}" --prefix "${prefix}" > /dev/null
  [[ "$(cd "${prefix}" && find . | sort)" == "${before}" ]] ||
    fail "installed twice, there are other files"
}

headers_name_nothing_but_each_other() {
  local line
  line="$(grep -rnE '#include "(io|engine|sim|tools)/' "${prefix}/include")" &&
    fail "${line}"
  line="$(grep -rnE '^#(ifndef|define) (IO|ENGINE|TOOLS)_' "${prefix}/include")" &&
    fail "${line}"
  return 0
}

# The installed headers that a program read: those, the system's and its own.
reads_only_the_prefix() {  # DEPENDENCY_FILE
  local path toolchain
  # g++ may be a script that runs a compiler elsewhere.
  toolchain="$(realpath "$(g++ -print-libgcc-file-name)")"
  toolchain="${toolchain%/lib/gcc/*}"
  for path in $(sed -e 's/^[^:]*://' -e 's/\\$//' "$1"); do
    [[ "${path}" == "${prefix}"/* || "${path}" == /usr/* || "${path}" == "${toolchain}"/* ||
       "${path}" == outside.cc ]] || fail "${path} was read"
  done
}

builds_with_pkg_config() {
  mkdir -p "${work}/plain" && cd "${work}/plain"
  cp "${outside}" outside.cc
  export PKG_CONFIG_PATH="${prefix}/lib/pkgconfig"
  # Words, each of which is an argument. For -Wno-cpp, see .bazelrc.
  # shellcheck disable=SC2046
  g++ -Wall -Wextra -Werror -Wno-cpp -MD -MF outside.d -c outside.cc \
      $(pkg-config --cflags cachalot) || fail "does not compile"
  reads_only_the_prefix outside.d
  local libs
  libs="$(pkg-config --libs cachalot)"
  # shellcheck disable=SC2086
  g++ outside.o -o shared ${libs} || fail "does not link"
  libs="$(pkg-config --static --libs cachalot)"
  # shellcheck disable=SC2086
  g++ outside.o -o static ${libs} || fail "does not link with the archive"
  [[ "$(readelf -d static)" != *libcachalot* ]] || fail "--static links the shared library"
  expect_output "locked with cachalot *, wire version *" \
    env LD_LIBRARY_PATH="${prefix}/lib" ./shared
  expect_output "locked with cachalot *, wire version *" ./static
}

builds_with_cmake() {
  mkdir -p "${work}/cmake" && cd "${work}/cmake"
  cp "${outside}" outside.cc
  cp "${simulated}" .
  cp "${cmake_lists}" CMakeLists.txt
  cmake -S . -B build -DCMAKE_PREFIX_PATH="${prefix}" > cmake.log 2>&1 ||
    fail "$(cat cmake.log)"
  cmake --build build > cmake.log 2>&1 || fail "$(cat cmake.log)"
  expect_output "locked with cachalot *" build/shared
  expect_output "locked with cachalot *" build/static
  expect_output "2 seeds passed with * ticks" build/simulated
}

links_the_simulation_with_pkg_config() {
  cd "${work}/cmake"
  # shellcheck disable=SC2046
  g++ build/CMakeFiles/scenario.dir/outside_simulation.cc.o -o simulated \
      $(pkg-config --libs cachalot-simulation) || fail "does not link the simulation"
  expect_output "2 seeds passed with * ticks" env LD_LIBRARY_PATH="${prefix}/lib" ./simulated
}

production_has_no_simulation() {
  local found
  found="$(nm -C "${prefix}"/lib/libcachalot.{a,so} 2> /dev/null |
    grep -E 'cachalot::(sim::|Simulat)' || true)"
  [[ -z "${found}" ]] || fail "the library has $(head -5 <<< "${found}")"
}

# Without that function, libstdc++ turns each timeout into a time of the wall clock.
waits_by_the_monotonic_clock() {
  [[ "$(nm -D "${prefix}/lib/libcachalot.so")" == *" pthread_cond_clockwait"* ]] ||
    fail "timed waits follow the wall clock; see CLOCKWAIT in .bazelrc"
}

exports_what_the_c_header_declares() {
  local header="${prefix}/include/cachalot/cachalot.h" declared exported
  declared="$(grep -oE 'cachalot_[a-z_]+\(' "${header}" | tr -d '(' | sort -u)"
  exported="$(nm -D --defined-only "${prefix}/lib/libcachalot.so" |
    sed -n 's/.* T \(cachalot_[a-z_]*\)@@CACHALOT_C$/\1/p' | sort)"
  [[ "${declared}" == "${exported}" ]] ||
    fail "declared: ${declared}"$'\n'"exported: ${exported}"
}

# A host's own copy of a template must not replace the library's.
exports_nothing_but_the_api() {
  local others
  others="$(nm -DC --defined-only "${prefix}/lib/libcachalot.so" | cut -d' ' -f3- |
    grep -vE '^(cachalot_|CACHALOT_|((typeinfo|typeinfo name|vtable) for )?cachalot::)' || true)"
  [[ -z "${others}" ]] || fail "exported: $(head -5 <<< "${others}")"
  others="$(nm -DC "${prefix}/lib/libcachalot.so" | grep -E ' cachalot::(Node|LockService)::' || true)"
  [[ -z "${others}" ]] || fail "exported: $(head -5 <<< "${others}")"
}

# Whatever the archive defines for the public classes, the shared library has.
exports_the_whole_api() {
  local names='(Async|Embedded)?Coordinator|HeldLock|Grant|Election|WorkQueue|CronSchedule'
  names+='|RunCron|WorkScope|FenceGuard|Address|LibraryVersion|operator<<'
  local missing
  missing="$(comm -23 \
    <(nm -C "${prefix}/lib/libcachalot.a" 2> /dev/null | sed -n 's/.* T //p' |
      grep -E "^cachalot::(${names})(::|\(|\[)" | sort -u) \
    <(nm -DC --without-symbol-versions "${prefix}/lib/libcachalot.so" |
      sed -n 's/.* T //p' | sort -u))"
  [[ -z "${missing}" ]] || fail "not exported: ${missing}"
}

builds_a_program_in_c() {
  mkdir -p "${work}/c" && cd "${work}/c"
  sed 's|"io/api/cachalot.h"|"cachalot/cachalot.h"|' "${c_program}" > outside.c
  gcc -std=c11 -pedantic -Wall -Wextra -Werror outside.c -o outside \
      -I"${prefix}/include" -L"${prefix}/lib" -lcachalot ||
    fail "does not compile"
  expect_output "* holds key under token *" \
    env LD_LIBRARY_PATH="${prefix}/lib" ./outside
}

# The project enables no C++, and ships the shared library beside its program.
builds_a_cmake_project_in_c() {
  cd "${work}/c"
  cat > CMakeLists.txt <<'TEXT'
cmake_minimum_required(VERSION 4.4)
project(outside C)
find_package(cachalot REQUIRED)
foreach(kind cachalot static)
  add_executable(with_${kind} outside.c)
  target_link_libraries(with_${kind} PRIVATE cachalot::${kind})
endforeach()
install(IMPORTED_RUNTIME_ARTIFACTS cachalot::cachalot DESTINATION lib)
TEXT
  {
    cmake -S . -B build -DCMAKE_PREFIX_PATH="${prefix}" && cmake --build build &&
      cmake --install build --prefix shipped
  } > cmake.log 2>&1 || fail "$(cat cmake.log)"
  expect_output "* holds key under token *" build/with_static
  expect_output "* holds key under token *" build/with_cachalot
  cmp shipped/lib/libcachalot.so.0 "${prefix}/lib/libcachalot.so.0" || fail "the library is not shipped"
}

# refuses PATTERN COMMAND...
refuses() {
  local output
  output="$("${@:2}" 2>&1)" && fail "${*:2} succeeds"
  [[ "${output}" == *"$1"* ]] || fail "${*:2} says: ${output}"
}

# An older libstdc++ would lose the wake-ups of a std::stop_token.
every_header_refuses_an_older_toolchain() {
  local header older="${work}/older"
  mkdir -p "${older}"
  echo '#define _GLIBCXX_RELEASE 15' > "${older}/version"
  for header in $(find "${prefix}/include" -name '*.h' ! -name cachalot.h); do
    refuses "GCC 16 or later" g++ -E -Wfatal-errors -std=c++23 -I"${older}" -I"${prefix}/include" "${header}"
  done
  refuses "-std=c++23" g++ -E -Wfatal-errors -std=c++20 -I"${prefix}/include" "${outside}"
}

cmake_refuses_an_older_toolchain() {
  cd "${work}/older"
  local setting
  for setting in "CMAKE_VERSION 4.3.9:CMake 4.4" "CMAKE_CXX_COMPILER_VERSION 15.2.0:GCC 16"; do
    printf '%s\n' 'set(CMAKE_CXX_COMPILER_ID GNU)' 'set(CMAKE_CXX_COMPILER_VERSION 16)' \
      "set(${setting%:*})" 'find_package(cachalot REQUIRED)' > find.cmake
    refuses "needs ${setting#*:}" cmake -Dcachalot_DIR="${prefix}/lib/cmake/cachalot" -P find.cmake
  done
}

# A member's thread, or an exit handler of the host, could use a static object
# after its destructor. Those of <iostream> do no harm.
nothing_is_destroyed_at_exit() {
  local relocations registered harmless
  relocations="$(readelf -rW "${prefix}/lib/libcachalot.a")"
  registered="$(grep -cE ' __cxa_(thread_)?atexit' <<< "${relocations}" || true)"
  harmless="$(grep -c ' _ZNSt8ios_base4InitD' <<< "${relocations}" || true)"
  ((registered == harmless)) ||
    fail "$((registered - harmless)) static objects of the library have destructors"
}

# The handler is registered before OpenSSL is first used, so it runs after any
# handler of OpenSSL.
openssl_outlives_exit_handlers() {
  cd "${work}/c"
  cat > exits.c <<'TEXT'
#include <cachalot/cachalot.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <stdlib.h>
static unsigned char byte;
static void Last(void) { printf("%s %d", cachalot_version(), RAND_bytes(&byte, 1)); }
int main(void) { return atexit(Last) || !RAND_bytes(&byte, 1); }
TEXT
  gcc exits.c -o exits -I"${prefix}/include" -L"${prefix}/lib" -lcachalot -lcrypto
  expect_output "* 1" env LD_LIBRARY_PATH="${prefix}/lib" ./exits
}

has_the_python_package() {
  expect_output "*.*.*" env CACHALOT_LIBRARY="${prefix}/lib/libcachalot.so.0" \
    PYTHONPATH="${prefix}/lib/python3/dist-packages" PYTHONDONTWRITEBYTECODE=1 \
    python3 -c "import cachalot; print(cachalot.version)"
}

cmake_accepts_an_earlier_version_and_refuses_a_later_one() {
  cd "${work}/cmake"
  local output
  sed -i 's/find_package(cachalot/& 0.1/' CMakeLists.txt
  output="$(cmake -S . -B other -DCMAKE_PREFIX_PATH="${prefix}" 2>&1)" ||
    fail "0.1 is not found: ${output}"
  local wanted
  for wanted in 99 0.1...0.8 '0.1...<0.9'; do
    sed -i "s/\(find_package(cachalot\) [^ ]*/\1 ${wanted}/" CMakeLists.txt
    output="$(cmake -S . -B other -DCMAKE_PREFIX_PATH="${prefix}" 2>&1)" &&
      fail "${wanted} is found: ${output}"
    [[ "${output}" == *"considered but not accepted"* ]] || fail "${output}"
  done
}

programs_are_there_with_their_pages() {
  local program page
  for program in cachalot simulate; do
    expect_output "${program} *.*.* (wire version *)" \
      "${prefix}/bin/${program}" --version
    page="$(<"${prefix}/share/man/man1/${program}.1")"
    [[ "${page}" == ".TH ${program^^} 1"*".SH SYNOPSIS"*".SH OPTIONS"* ]] ||
      fail "the manual page of ${program} is: ${page}"
    bash -n "${prefix}/share/bash-completion/completions/${program}" ||
      fail "the completion of ${program} is no program"
  done
}

# complete WORD...: what bash offers for the last one.
complete_words() {
  COMP_WORDS=("$@")
  COMP_CWORD=$(($# - 1))
  COMPREPLY=()
  "_${1}_words"
  echo "${COMPREPLY[*]}"
}

completes_commands_and_their_options() {
  # shellcheck disable=SC1091
  source "${prefix}/share/bash-completion/completions/cachalot"
  source "${prefix}/share/bash-completion/completions/simulate"
  [[ "$(complete_words cachalot rene)" == renew ]] || fail "no renew"
  [[ "$(complete_words cachalot run --on-l)" == --on-lost ]] || fail "no --on-lost"
  [[ "$(complete_words cachalot locks --on-l)" == "" ]] ||
    fail "locks has --on-lost"
  [[ "$(complete_words simulate --see)" == "--seeds --seed" ]] ||
    fail "no --seeds: $(complete_words simulate --see)"
}

refuses_what_it_does_not_know
installs_twice_with_the_same_result
headers_name_nothing_but_each_other
programs_are_there_with_their_pages
completes_commands_and_their_options
builds_with_pkg_config
builds_with_cmake
links_the_simulation_with_pkg_config
production_has_no_simulation
waits_by_the_monotonic_clock
cmake_accepts_an_earlier_version_and_refuses_a_later_one
exports_what_the_c_header_declares
exports_nothing_but_the_api
exports_the_whole_api
builds_a_program_in_c
builds_a_cmake_project_in_c
every_header_refuses_an_older_toolchain
cmake_refuses_an_older_toolchain
nothing_is_destroyed_at_exit
openssl_outlives_exit_handlers
has_the_python_package
echo "PASSED"
