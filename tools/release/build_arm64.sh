#!/bin/bash
#
# build_arm64.sh DIR [BAZEL_OPTION...]: cross-compiles `cachalot` and `simulate`
# for arm64 into DIR, on Debian for x86-64. It unpacks Debian's arm64 libraries
# into a cache, so the machine needs no foreign architecture.

set -euo pipefail

if (($# == 0)) || [[ "$1" == -* ]]; then
  echo "usage: tools/release/build_arm64.sh DIR [BAZEL_OPTION...]" >&2
  exit 2
fi
output="$(realpath -m "$1")"
shift
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

cache="${XDG_CACHE_HOME:-${HOME}/.cache}/cachalot-arm64-$(cut -d. -f1 /etc/debian_version)"
readonly cache root="${cache}/root" triple=aarch64-linux-gnu
readonly packages=(lib{absl,flatbuffers,ssl,utf8proc,xxhash,zstd}-dev zlib1g-dev)

unpack_libraries() (
  rm -rf "${cache}/apt"
  mkdir -p "${cache}/apt/lists/partial"
  cd "${cache}/apt"
  local -a apt=(apt-get -q -o APT::Architecture=arm64 -o APT::Architectures=arm64
    -o Dir::State::Lists="${PWD}/lists" -o Dir::State::Status=/dev/null -o Dir::Cache="${PWD}")
  # A source without arm64 is no reason to stop.
  "${apt[@]}" update || true
  "${apt[@]}" download "${packages[@]}"
  local package
  for package in ./*.deb; do dpkg-deb --extract "${package}" root; done
  # The linker then takes the archives.
  find root -name '*.so' -delete
  mv root "${root}"
  rm -rf "${cache}/apt"
)

[[ -d "${root}" ]] || unpack_libraries >&2
# Headers that are the same for all architectures come from /usr/include.
cat > "${cache}/${triple}-gcc" << TEXT
#!/bin/sh
exec ${triple}-gcc -isystem '${root}/usr/include/${triple}' -B '${root}/usr/lib/${triple}' "\$@"
TEXT
chmod +x "${cache}/${triple}-gcc"
# An output base of its own, because the compiler is part of Bazel's setup.
bazel=(tools/bazel --output_base="${cache}/bazel" --max_idle_secs=10)
options=(--config=arm64 --repo_env=CC="${cache}/${triple}-gcc" --symlink_prefix=/ "$@")
"${bazel[@]}" build "${options[@]}" //tools/release:cachalot //tools:simulate
built="$("${bazel[@]}" info "${options[@]}" bazel-bin)"
install -D -m 755 -t "${output}" "${built}"/tools/{release/cachalot,simulate}
