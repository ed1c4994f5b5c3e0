#!/bin/bash
#
# Builds a release, and takes a lock with each of its parts: the image's entry
# point runs as its user, and the other parts are its remote clients.

set -euxo pipefail
export PATH="${PATH}:/usr/sbin:/sbin" HOME="${TEST_TMPDIR}"
readonly release="${TEST_TMPDIR}/release"

# Within namespaces of its own, in the folder that has the unpacked parts.
use_release() {
  local -a variables entry
  ip link set lo up
  mount -t proc none bundle/rootfs/proc
  mount --rbind /dev bundle/rootfs/dev
  mapfile -t variables < <(jq -r '.process.env[]' bundle/config.json)
  mapfile -t entry < <(jq -r '.process.args[]' bundle/config.json)
  local -a inside=(env -i "${variables[@]}" "$(command -v unshare)" --root bundle/rootfs
    --setuid "$(jq .process.user.uid bundle/config.json)"
    --setgid "$(jq .process.user.gid bundle/config.json)")
  [[ "$("${inside[@]}" "${entry[@]}")" == *Usage* ]]
  entry=("${entry[0]}" agent --dev)
  "${inside[@]}" "${entry[@]}" > agent.log &
  timeout 60 sh -c 'until grep CACHALOT_CLIENT_CERT agent.log; do sleep 0.05; done'
  [[ "$("${inside[@]}" cachalot run inside -- sh -c 'id -un')" == cachalot ]]
  "${inside[@]}" timeout 60 cachalot cron job '@every 10ms' --zone Asia/Tokyo -- missing || (($? == 127))
  [[ "$(ss -Hltun | awk '$5 !~ /^127\./ { print $5 }')" == *:7947 ]]
  [[ "$(ss -Hltun | grep -vc 127.0.0.1)" == 1 ]]

  export CACHALOT_AGENT=localhost:7947 CACHALOT_CLIENT_CERT="${PWD}/bundle/rootfs/certs"
  archive/cachalot run shell -- true
  PYTHONPATH=python /usr/bin/python3 -c 'import cachalot; cachalot.connect().lock("k").release()'
  node --input-type=module -e 'import { connect } from "cachalot";
    const client = connect();
    await client.withLock("k", {}, async () => {});
    await client.close();'
  java -cp cachalot.jar Take.java
  kill $!
  wait $!

  # Each user gets new volumes, as in a new container.
  for user in 0 1000; do
    mount -t tmpfs none bundle/rootfs/tmp
    mount -t tmpfs none bundle/rootfs/certs
    inside=(env -i "${variables[@]}" "$(command -v unshare)" --root bundle/rootfs
      --setuid "${user}" --setgid "${user}")
    "${inside[@]}" "${entry[@]}" > "agent${user}.log" &
    timeout 60 sh -c "until grep CACHALOT_CLIENT_CERT agent${user}.log; do sleep 0.05; done"
    "${inside[@]}" cachalot run inside -- cachalot locks
    kill $!
    wait $!
  done
}

tools/release/release.sh "${release}" && exit 1
tools/release/release.sh --optimized "${release}"
tools/release/release.sh --optimized "${release}" && exit 1
needs="${PWD}/tests/runner/needs.sh"
cd "${release}"
sha256sum --check SHA256SUMS
[[ "$(wc -l < SHA256SUMS)" == 13 ]]
[[ -s compose.yaml && -s kubernetes.yaml ]]
grep -q 'Niels Lohmann' NOTICES
grep -q '^openssl ' NOTICES
grep -qx "gcc $(g++ -dumpfullversion)" NOTICES
grep 'lacks /usr/share/doc' NOTICES && exit 1

cd "${TEST_TMPDIR}"
mkdir archive image
tar -xf "${release}"/*.tar.gz --strip-components=1 -C archive
# Each link of the manual leads to one of its files.
grep -q 'kubernetes.md' archive/manual/README.md
grep -ohP '\]\(\K(?!https?:)[\w./-]+\.\w+(?=[)#])' archive/manual/*.md | sort -u |
  (cd archive/manual && xargs ls)
objdump -p archive/cachalot > needs.txt
grep NEEDED needs.txt | grep -vE 'lib[cm]\.so|ld-linux' && exit 1
# Later releases of Debian compile calls to later versions of the C library.
if grep -q '^12' /etc/debian_version; then
  [[ "$(grep -oP 'GLIBC_\K[0-9.]+' needs.txt | sort -V | tail -n 1)" == 2.34 ]]
fi
# This error is an exception, which needs the unwinder that is linked in.
archive/cachalot --no-such-flag || (($? == 2))
/usr/bin/python3 -m pip install --no-index --target python "${release}"/*-any.whl
# Given the folder, pip prefers the wheel that has the program.
/usr/bin/python3 -m pip install --no-index --find-links "${release}" --target platform cachalot-locks
[[ -s platform/cachalot/__init__.py && "$(platform/bin/cachalot --version)" == "$(archive/cachalot --version)" ]]
echo '{}' > package.json
npm install --offline --no-audit "${release}"/*.tgz
jq -e '.scripts == null' node_modules/cachalot/package.json
cp "${release}"/*[0-9].jar cachalot.jar
jar --list --file "${release}"/*-sources.jar | grep -x cachalot/Client.java
jar --list --file "${release}"/*-javadoc.jar | grep -x cachalot/Client.html
grep '<artifactId>cachalot<' "${release}"/*.pom
echo 'class Take { public static void main(String[] arguments) throws Exception {
  cachalot.Client.connect().acquire("k").release(); } }' > Take.java

"${needs}" "running the image" overlay-of-root || exit $(($? != 77))
tar -xf "${release}"/*.oci.tar -C image
umoci unpack --image "image:$(umoci list --layout image)" bundle
jq -e '.annotations["org.opencontainers.image.version"]' bundle/config.json
export -f use_release
timeout 300 unshare --mount --net --pid --kill-child --mount-proc bash -euxo pipefail -c use_release
