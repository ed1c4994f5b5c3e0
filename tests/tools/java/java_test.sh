#!/bin/bash
# Builds the Java client, and runs one part of its tests on the jar: lint, api, maven, core or
# conformance.
# Run it from the top of the tree, with $CACHALOT_PROGRAM naming the cachalot binary.
set -euo pipefail

program=$(realpath "${CACHALOT_PROGRAM:?must name the cachalot binary}")
work=$(mktemp -d "${TEST_TMPDIR:-/tmp}/java.XXXXXX")
# The path of a socket has at most 107 bytes, which $TEST_TMPDIR can exceed.
sockets=$(mktemp -d /tmp/java-socket.XXXXXX)
agent=
clean_up() {
  [[ -z $agent ]] || kill "$agent" || true
  wait
  rm -rf "$work" "$sockets"
}
trap clean_up EXIT

export HOME=$work PYTHONDONTWRITEBYTECODE=1
unset "${!CACHALOT_@}"
readonly here=tests/tools/java guide=tools/docs/guide-java.md reference=tools/docs/java.md
readonly java=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData)

# debian_jars NAME...: prints a class path.
debian_jars() {
  printf '/usr/share/java/%s.jar:' "$@"
}

# compile CLASS_PATH PATH...: Debian's jars name others that are not installed.
compile() {
  find -L "${@:2}" -name '*.java' -exec javac --release 17 -Xlint:all,-path,-classfile -Werror \
    -cp "$1" -d "$work/classes" {} +
}

# Writes each Java block of the manual to the file of its class.
extract_examples() {
  mkdir "$work/examples"
  awk -v folder="$work/examples" '
    $0 == "```java" { inside = 1; text = ""; next }
    inside && $0 == "```" { inside = 0; printf "%s", text > (folder "/" name ".java") }
    inside { text = text $0 "\n" }
    inside && /^(public )?(class|record) / { name = $($1 == "public" ? 3 : 2); sub(/\(.*/, "", name) }
  ' "$guide" "$reference"
}

test_lint() {
  local -a sources
  # Checkstyle cannot parse the declaration of a module.
  mapfile -t sources < <(find -L tools/java "$here" tools/dev/benchmark/load tools/examples/service \
    -name '*.java' ! -name module-info.java)
  checkstyle -c tools/java/checkstyle.xml "${sources[@]}"
  echo 'import java.util.List; class Planted {}' >"$work/Planted.java"
  checkstyle -c tools/java/checkstyle.xml "$work/Planted.java" >"$work/findings" && return 1
  grep UnusedImports "$work/findings"
  compile "$(debian_jars curator-{client,framework,recipes})$jar" tools/dev/benchmark/load
  # The core gets its time, its threads and its I/O from its driver.
  jdeps -verbose:class "$jar" | grep '^ *cachalot\.core\.' >"$work/uses"
  local impure='cachalot\.(io|[A-Z])|java\.(net|time|nio\.(file|channels)|util\.concurrent)'
  ! grep -E -- "-> +($impure|java\.lang\.(System|Thread))" "$work/uses"
}

test_api() {
  local junit
  junit=$(debian_jars apiguardian-api opentest4j{,-reporting-events,-reporting-schema} picocli \
    junit-jupiter-{api,engine} junit-platform-{commons,console,engine,launcher,reporting})
  extract_examples
  compile "$junit$jar" "$here/cases" "$here/recipes" "$work/examples"
  # With fewer than three processors, CompletableFuture does not use the common pool.
  "${java[@]}" -XX:ActiveProcessorCount=4 \
    -cp "$junit$jar:$work/classes" -Dcachalot.program="$program" \
    -Djava.io.tmpdir="$sockets" org.junit.platform.console.ConsoleLauncher \
    --scan-class-path "$work/classes" --fail-if-no-tests --disable-banner --disable-ansi-colors \
    --config junit.jupiter.execution.timeout.default=60s
  timeout 60 "${java[@]}" -cp "$jar:$work/classes" LossExample | grep 'after the loss: false'
}

# goal PLUGIN GOAL OPTION...: runs Debian's version of the plugin, on a copy of Debian's repository.
goal() {
  local version
  version=$(find "/usr/share/maven-repo/org/apache/maven/plugins/maven-$1-plugin" -name '[0-9]*' \
    -printf '%f\n' | sort -V | tail -n 1)
  mvn --offline --batch-mode --quiet -Dmaven.repo.local="$work/repository" \
    "org.apache.maven.plugins:maven-$1-plugin:$version:$2" "${@:3}"
}

test_maven() {
  "$program" agent --bind 127.0.0.1:0 --bootstrap --state-dir "" --socket "$sockets/agent.sock" \
    >"$work/agent.log" &
  agent=$!
  cp -rs /usr/share/maven-repo "$work/repository"
  extract_examples
  install -D -t "$work/project/src/main/java" "$work/examples/First.java"
  cat >"$work/project/pom.xml" <<EOF
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId><artifactId>first</artifactId><version>1</version>
  <properties><maven.compiler.release>17</maven.compiler.release></properties>
  <dependencies>$(sed -n '/^<dependency>/,/^<\/dependency>/p' "$guide")</dependencies>
</project>
EOF
  cd "$work"
  goal install install-file -Dfile="$jar" -DpomFile="${jar%.jar}.pom"
  cd project
  goal compiler compile
  CACHALOT_AGENT=$sockets/agent.sock timeout 60 "${java[@]}" \
    -cp "target/classes:$(echo "$work"/repository/cachalot/cachalot/*/*.jar)" First |
    grep '^writing with the fencing token [0-9]'
}

test_core() {
  compile "$jar" "$here/adapters"
  /usr/bin/python3 -m tests.conformance.suite --core \
    --reference "tests/conformance/adapters/cpp/adapter --core" \
    -- "${java[@]}" -cp "$jar:$work/classes" CoreAdapter
}

test_conformance() {
  local -a run=("${java[@]}" -cp "$jar:$work/classes") suite=(/usr/bin/python3 -m tests.conformance.suite)
  compile "$jar" "$here/adapters"
  "${suite[@]}" --double -- "${run[@]}" Adapter --double
  "${suite[@]}" --cachalot "$program" -- "${run[@]}" Adapter
  CACHALOT_PROGRAM=$program /usr/bin/python3 -m tests.conformance.clients_test defaults Java "${run[@]}" Adapter
}

tools/java/build.sh "$work/dist"
jar=$(echo "$work"/dist/*[0-9].jar)
"test_${1:?name the part}"
