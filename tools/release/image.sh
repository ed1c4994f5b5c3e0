#!/bin/bash
#
# image.sh PROGRAM NOTICES VERSION OUTPUT: writes an OCI image layout as a tar
# file, which `docker load` and `podman load` read too. Its one layer has the
# program, and this machine's packages of the C library, a shell and the time
# zones. It needs neither root nor a daemon.

set -euo pipefail
umask 022

readonly program="$1" notices="$2" version="$3" output="$4"
readonly packages=(busybox libc6 tzdata)
# Of the user in image_config.json. A new volume takes the owner of its mount point.
readonly user=7946 own=(etc/cachalot/pki run/cachalot var/lib/cachalot)
readonly tar_options=(--sort=name --mtime=@0 --numeric-owner --format=gnu)

work="$(mktemp -d)"
trap 'rm -rf "${work}"' EXIT
readonly root="${work}/root" layout="${work}/layout"

fill_root() {
  local name file
  mkdir -p "${root}"/{dev,proc,sys,etc/cachalot,run,var/lib/dpkg/status.d}
  mkdir -m 1777 "${root}"/{certs,tmp}
  for name in bin lib lib64 sbin; do
    mkdir -p "${root}/usr/${name}"
    ln -s "usr/${name}" "${root}/${name}"
  done
  dpkg-query --listfiles "${packages[@]}" | grep '^/' |
    grep -vE '/gconv/|^/usr/share/(doc|initramfs-tools|lintian|man|zoneinfo/(posix|right))/' |
    while read -r file; do
      [[ -d "${file}" ]] || cp --no-dereference --parents "${file}" "${root}"
    done
  for name in $(busybox --list); do
    [[ -e "${root}/usr/bin/${name}" ]] || ln -s busybox "${root}/usr/bin/${name}"
  done
  # For vulnerability scanners.
  cp --dereference /etc/os-release "${root}/etc"
  for name in "${packages[@]}"; do
    dpkg-query --status "${name}" > "${root}/var/lib/dpkg/status.d/${name}"
  done
  printf '%s\n' root:x:0:0::/:/bin/sh \
    "cachalot:x:${user}:${user}::/var/lib/cachalot:/bin/sh" > "${root}/etc/passwd"
  printf '%s\n' root:x:0: "cachalot:x:${user}:" > "${root}/etc/group"
  echo 'hosts: files dns' > "${root}/etc/nsswitch.conf"
  echo '127.0.0.1 localhost' > "${root}/etc/hosts"
  install -m 755 "${program}" "${root}/usr/bin/cachalot"
  install -D -m 644 "${notices}" "${root}/usr/share/doc/cachalot/NOTICES"
  tools/install/notices.sh "${packages[@]}" > "${root}/usr/share/doc/cachalot/NOTICES.image"
}

write_layer() {
  tar "${tar_options[@]}" --owner=0 --group=0 -C "${root}" -cf "${work}/layer.tar" .
  (cd "${root}" && mkdir -m 700 "${own[@]}" && chmod 755 run/cachalot)
  tar "${tar_options[@]}" --owner="${user}" --group="${user}" -C "${root}" \
    -rf "${work}/layer.tar" "${own[@]/#/./}"
}

digest_of() {
  echo "sha256:$(sha256sum < "$1" | cut -d' ' -f1)"
}

# add_blob TYPE: stores standard input, and prints its descriptor.
add_blob() {
  local digest
  cat > "${work}/blob"
  digest="$(digest_of "${work}/blob")"
  jq -cn --arg type "application/vnd.oci.image.$1" --arg digest "${digest}" \
    --argjson size "$(stat -c %s "${work}/blob")" '{mediaType: $type, $digest, $size}'
  mv "${work}/blob" "${layout}/blobs/${digest/://}"
}

fill_root
write_layer
mkdir -p "${layout}/blobs/sha256"
layer="$(gzip -n < "${work}/layer.tar" | add_blob layer.v1.tar+gzip)"
config="$(jq -c --arg architecture "$(dpkg --print-architecture)" \
  --arg content "$(digest_of "${work}/layer.tar")" --arg version "${version}" \
  '.Labels["org.opencontainers.image.version"] = $version |
  {os: "linux", $architecture, config: ., rootfs: {type: "layers", diff_ids: [$content]}}' \
  tools/release/image_config.json | add_blob config.v1+json)"
manifest="$(jq -c '{schemaVersion: 2, mediaType: "application/vnd.oci.image.manifest.v1+json",
  config: .[0], layers: [.[1]]}' <<< "[${config}, ${layer}]" | add_blob manifest.v1+json)"
readonly tag="localhost/cachalot:${version}"
jq -c --arg version "${version}" --arg tag "${tag}" '{schemaVersion: 2, manifests: [. +
  {annotations: {"org.opencontainers.image.ref.name": $version, "io.containerd.image.name": $tag}}]}' \
  <<< "${manifest}" > "${layout}/index.json"
echo '{"imageLayoutVersion":"1.0.0"}' > "${layout}/oci-layout"
# Docker without the containerd store reads only this.
jq -c --arg tag "${tag}" 'map("blobs/" + (.digest | sub(":"; "/"))) |
  [{Config: .[0], RepoTags: [$tag], Layers: [.[1]]}]' \
  <<< "[${config}, ${layer}]" > "${layout}/manifest.json"
tar "${tar_options[@]}" --owner=0 --group=0 -C "${layout}" -cf "${output}" \
  blobs index.json manifest.json oci-layout
