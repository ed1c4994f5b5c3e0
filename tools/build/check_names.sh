#!/bin/bash
#
# check_names.sh SOURCE...: fails if sources of two folders define a file-local
# function of the same name. In one unit the two would be overloads, and a call
# could silently reach the wrong one.

exec awk '
  FNR == 1 { is_local = 0; folder = FILENAME; sub(/\/[^\/]*$/, "", folder) }
  /^namespace [{]$/ { is_local = 1 }
  /^[}]  \/\/ namespace$/ { is_local = 0 }
  is_local && /^[A-Za-z[][^=(]*\(/ && !/^(static_assert|template|using)/ {
    name = $0
    sub(/\(.*/, "", name)
    sub(/.*[ *&]/, "", name)
    if (name ~ /::/) next
    if ((name in folders) && folders[name] != folder) {
      printf "%s:%d: %s is also defined in %s, which is in the same group; rename one\n",
        FILENAME, FNR, name, files[name] > "/dev/stderr"
      status = 1
    }
    folders[name] = folder
    files[name] = FILENAME
  }
  END { exit status }
' "$@"
