#!/bin/bash
#
# tools/java/build.sh DIR: writes the jar, its POM, sources and Javadoc. It needs only a JDK.

set -euo pipefail

if [[ $# != 1 || $1 == -* ]]; then
  echo "usage: $0 DIR" >&2
  exit 2
fi
mkdir -p "$1"
output=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$(dirname "$0")"
name=cachalot-$(sed -n 's|^  <version>\(.*\)</version>$|\1|p' pom.xml)
install -m 644 pom.xml "$output/$name.pom"
cp -rL --no-preserve=mode src/main/java "$work/sources"
install -m 644 src/main/module/module-info.java "$work"
cd "$work"

# pack DIR JAR OPTION...: the same files give the same jar.
pack() (
  cd "$1"
  mapfile -t files < <(find . -type f | LC_ALL=C sort)
  jar --create --date=2023-11-14T22:13:20Z --file "$output/$2" "${@:3}" "${files[@]}"
)

javadoc --release 17 -Xdoclint:all -Werror -quiet -notimestamp -windowtitle Cachalot \
  -sourcepath sources -d javadoc cachalot
mv module-info.java sources
find sources -name '*.java' -exec javac --release 17 -Xlint:all -Werror -g -d classes {} +
pack classes "$name.jar"
pack sources "$name-sources.jar"
pack javadoc "$name-javadoc.jar"
