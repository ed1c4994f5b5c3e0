#!/bin/bash
#
# manual.sh DIR: copies the manual into a folder, with the manifests and other
# files that it links to. A link to the rest of the source becomes text.

set -euo pipefail

install -D -m 644 -t "$1" tools/docs/*.{md,svg,png} tools/agent/http/openapi.yaml \
  tools/install/{compose,kubernetes}.yaml tools/install/debian/cachalot{.service,.toml,-crontab.service} \
  tools/agent/monitor/{alerts.yaml,dashboard.json}
# shellcheck disable=SC2016 # the backticks are Markdown
sed -i -E 's%\]\(\.\./(agent/http|agent/monitor|install/debian|install)/%](%g
  s%\[([^]]*)\]\(\.\./\.\./([^)#]*)[^)]*\)%\1 (`\2` in the source)%g
  s%\[([^]]*)\]\(\.\./([^)#]*)[^)]*\)%\1 (`tools/\2` in the source)%g' "$1"/*.md
