# shellcheck shell=bash
# What node_test.sh and processes_test.sh begin with: an agent at $socket, a copy of the package in
# $work/package, and the tests in $work/project.
# Run them from the top of the tree, with $CACHALOT_PROGRAM naming the cachalot binary.

top=$PWD
program=$(realpath "${CACHALOT_PROGRAM:?must name the cachalot binary}")
work=$(mktemp -d "${TEST_TMPDIR:-/tmp}/node.XXXXXX")
# The path of a socket has at most 107 bytes, which $TEST_TMPDIR can exceed.
sockets=$(mktemp -d /tmp/node-socket.XXXXXX)
socket=$sockets/agent.sock
agent=
clean_up() {
  [[ -z $agent ]] || kill "$agent" || true
  wait
  rm -rf "$work" "$sockets"
}
trap clean_up EXIT

export HOME=$work/home npm_config_cache=$work/cache PYTHONDONTWRITEBYTECODE=1
export npm_config_audit=false npm_config_fund=false npm_config_update_notifier=false
# Debian's authorities, which other builds of Node.js do not read.
export NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt
unset "${!CACHALOT_@}"
mkdir "$HOME"

suite() {
  (cd "$top" && /usr/bin/python3 -m tests.conformance.suite "$@")
}

# Packs the package, and installs it in the project, which becomes the current folder.
install_package() {
  (cd "$work/package" && npm pack --silent --pack-destination "$work")
  cd "$work/project" || return
  echo '{"private": true}' >package.json
  npm install --offline "$work"/cachalot-*.tgz
}

"$program" agent --bind 127.0.0.1:0 --bootstrap --state-dir "" --socket "$socket" \
  >"$work/agent.log" &
agent=$!

cp -rL tools/node "$work/package"
rm -rf "$work/package/node_modules" "$work/package/dist"
cp -rL tests/tools/node "$work/project"
