#!/bin/bash
# Lints, packs and installs the Node.js client, and runs the tests that need no short lease.
set -euo pipefail
# shellcheck source=tests/tools/node/setup.sh
source tests/tools/node/setup.sh

# mutant RULE FILE OLD NEW: with OLD replaced in the installed core, the suite must report RULE.
mutant() {
  local rule=$1 old=$3 new=$4 copy file source
  copy=$(mktemp -d "$work/mutant.XXXXXX")
  cp -r "$work/project/." "$copy"
  file=$copy/node_modules/cachalot/dist/core/$2
  source=$(<"$file")
  if [[ $source != *"$old"* || ${source#*"$old"} == *"$old"* ]]; then
    echo "'$old' must occur exactly once in $2" >&2
    return 1
  fi
  printf '%s\n' "${source%%"$old"*}$new${source#*"$old"}" >"$file"
  node --check "$file"
  if suite --core --rule "$rule" -- node "$copy/core_adapter.mjs" >"$copy/log" 2>&1 ||
    ! grep -m1 "^BROKEN  *$rule" "$copy/log"; then
    cat "$copy/log"
    echo "rule $rule did not find the mutant '$new' in $2" >&2
    return 1
  fi
}

echo "== install from a clean folder, lint and pack"
cp -rL tests/tools/node "$work/package/tests"
cp -L tests/e2e/clients/node/*.ts "$work/package/tests"
cp -L tools/examples/service/service.mjs "$work/package/tests"
mkdir "$work/linked"
cd "$work/linked"
echo '{}' >package.json
npm install "$work/package"
node -e 'require("cachalot").connect.name'
cd "$work/package"
node_modules/.bin/eslint --max-warnings 0 src tests &
lint=$!
install_package

echo "== run the manual's examples as modules and as CommonJS"
awk '/^```/ { file = $0 == "```ts" ? "example" ++count ".mts" : ""; next } file { print >file }' \
  "$top"/tools/docs/{guide-node,node}.md
printf '%s\n' 'import { Cluster } from "cachalot/testing";' \
  'new Cluster().withLock("key", {}, (lock) => console.log(lock.key));' >required.cts
"$work/package/node_modules/.bin/tsc" --strict --target esnext --lib esnext --module nodenext \
  --skipLibCheck --typeRoots "$work/package/node_modules/@types" --types node ./*.mts required.cts
wait "$lint"
# Deleting thousands of files is slow, so it runs beside the tests.
rm -rf "$work/package" "$work/cache" &
export CACHALOT_AGENT=$socket
for example in example*.mjs; do
  if grep -q SIGTERM "$example"; then
    # A leader runs until its signal, which follows its first line.
    exec {output}< <(exec timeout 30 node "$example")
    read -r -u "$output" line
    kill "$!"
    wait "$!"
    echo "$line"
  else
    timeout 30 node "$example"
  fi
done | tee examples.log
unset CACHALOT_AGENT
grep '^writing with token' examples.log
grep '^tick with token' examples.log
grep '^run 1 has the fencing token' examples.log
timeout 30 node required.cjs | grep '^key$'

echo "== cost"
timeout 120 node cost_test.mjs

echo "== virtual time"
timeout 120 node virtual_test.mjs

echo "== test double"
timeout 120 node double_test.mjs

echo "== bundles"
npm install --silent --ignore-scripts --prefix "$work/bundler" esbuild@0.28.2
ESBUILD=$work/bundler/node_modules/.bin/esbuild timeout 120 node bundle_test.mjs

echo "== conformance of the core"
suite --core --reference "tests/conformance/adapters/cpp/adapter --core" \
  -- node "$PWD/core_adapter.mjs"

echo "== mutants"
mutant 1.1 leases.js 'lease.extend(now, sentAt, validMs)' 'lease.extend(now, now, validMs)'
mutant 1.2 leases.js 'return void this.release(lease);' 'return;'
mutant 2.1 acquisition.js 'idempotency_key, ...claim,' \
  'idempotency_key: channel.random(), ...claim,'
mutant 2.2 acquisition.js '(isInDoubt || refusal ||' '(refusal ||'
mutant 2.4 channel.js 'Math.max(retryMs, timeoutMs)' '500'
mutant 3.4 chooser.js 'if (objection)' 'if (false)'
mutant 8 shared.js 'this.detaching.add(lease.token);' ''
