#!/bin/bash
#
# Assembles a release from what Bazel has built. Bazel starts this script in the
# folder of its runfiles, and passes --optimized with -c opt.

set -euo pipefail
umask 022

fail() {
  echo "release: $*" >&2
  exit 2
}

readonly usage="tools/bazel run -c opt //tools:release -- DIR"
[[ "${1:-}" == --optimized ]] || fail "a release must be optimized; run ${usage}"
[[ $# == 2 && -n "$2" && "$2" != -* ]] || fail "name one directory: ${usage}"
output="$(cd "${BUILD_WORKING_DIRECTORY:-.}" && realpath -m "$2")"
[[ -z "$(ls -A "${output}" 2> /dev/null)" ]] || fail "${output} is not empty; choose a new directory"
mkdir -p "${output}" || fail "cannot create ${output}"

work="$(mktemp -d)"
trap 'rm -rf "${work}"' EXIT
readonly package=tools/install/debian/cachalot.deb notices=tools/install/NOTICES
version="$(dpkg-deb --field "${package}" Version)"
architecture="$(dpkg-deb --field "${package}" Architecture)"
readonly name="cachalot-${version}-linux-${architecture}"
readonly tree="${work}/${name}" built="${work}/built"
mkdir "${tree}" "${built}"

# quietly COMMAND...: shows the output only after a failure.
quietly() {
  "$@" > "${work}/log" 2>&1 || fail "$(cat "${work}/log")"$'\n'"\"$*\" has failed"
}

build_archive() {
  strip -o "${tree}/cachalot" tools/release/cachalot
  chmod 755 "${tree}/cachalot"
  install -m 644 -t "${tree}" "${notices}" tools/install/cachalot.{1,bash} \
    tools/install/debian/cachalot{.service,.toml,-crontab.service} tools/agent/http/openapi.yaml \
    tools/agent/monitor/{alerts.yaml,dashboard.json}
  tools/install/manual.sh "${tree}/manual"
  tar --sort=name --mtime=@1700000000 --numeric-owner --owner=0 --group=0 -C "${work}" -c "${name}" |
    gzip -n > "${built}/${name}.tar.gz"
}

build_wheel() {
  cp -rL --no-preserve=mode tools/python "${work}/python"
  SOURCE_DATE_EPOCH=1700000000 quietly /usr/bin/python3 -m pip wheel --no-deps --no-index \
    --no-build-isolation --no-cache-dir --wheel-dir "${built}" "${work}/python"
}

# The same package with the program, which pip puts on the PATH. The tag is that of PEP 600.
build_platform_wheel() {
  local folder
  quietly /usr/bin/python3 -m wheel unpack --dest "${work}/wheel" "${built}"/*-any.whl
  folder="$(basename "${work}"/wheel/*)"
  install -D -m 755 -t "${work}/wheel/${folder}/${folder}.data/scripts" "${tree}/cachalot"
  install -m 644 -t "${work}/wheel/${folder}/${folder}.dist-info" "${notices}"
  sed -i "s/^Tag: .*/Tag: py3-none-manylinux_${glibc/./_}_$(uname -m)/" \
    "${work}/wheel/${folder}/${folder}.dist-info/WHEEL"
  SOURCE_DATE_EPOCH=1700000000 quietly /usr/bin/python3 -m wheel pack --dest-dir "${built}" \
    "${work}/wheel/${folder}"
}

# TypeScript comes from the npm registry.
build_npm_package() (
  cp -rL --no-preserve=mode tools/node "${work}/node"
  cd "${work}/node"
  export NODE_EXTRA_CA_CERTS="${NODE_EXTRA_CA_CERTS:-/etc/ssl/certs/ca-certificates.crt}"
  quietly npm ci --ignore-scripts --no-audit --no-fund
  quietly npm run prepare
  # npm warns everybody who installs a package that has the script `prepare`.
  quietly npm pkg delete scripts
  quietly npm pack --pack-destination "${built}"
)

build_archive
glibc="$(objdump -p "${tree}/cachalot" | grep -oP 'GLIBC_\K[0-9]+\.[0-9]+' | sort -V | tail -n 1)"
build_wheel
build_platform_wheel
build_npm_package
quietly tools/java/build.sh "${built}"
tools/release/image.sh "${tree}/cachalot" "${notices}" "${version}" "${built}/${name}.oci.tar"
install -m 644 "${package}" "${built}/cachalot_${version}_${architecture}.deb"
install -m 644 -t "${built}" "${notices}" tools/install/{compose,kubernetes}.yaml
(cd "${built}" && sha256sum -- * > "${work}/SHA256SUMS")
mv "${built}"/* "${work}/SHA256SUMS" "${output}"

echo "cachalot ${version} is in ${output}; its program needs glibc ${glibc} or later:"
ls -1 "${output}"
