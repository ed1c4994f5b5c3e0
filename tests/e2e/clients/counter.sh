#!/bin/bash
#
# counter.sh KEY FILE SECONDS: the curl client of counter_test.py.

set -uo pipefail
key=$1 file=$2 end=$((SECONDS + $3))
IFS=, read -r -a agents <<< "${CACHALOT_AGENT}"
place=0 attempt=0

# Sets `now` to CLOCK_BOOTTIME in nanoseconds, rounded down to 10 ms.
read_clock() {
  read -r now _ < /proc/uptime
  now=$((10#${now/./} * 10000000))
}

# post ROUTE FIELDS: sets `reply`, and `until`, when belief ends. Tries the agents
# in turn until one gives a final answer; fails unless that is 200.
post() {
  while ((SECONDS < end)); do
    read_clock
    reply=$(curl -s -m 3 -w ' %{http_code}' --unix-socket "${agents[place]}" \
      -d "{\"key\": \"${key}\", $2}" "http://localhost/v1/$1")
    [[ ${reply} =~ \"valid_ms\":([0-9]+) ]] && until=$((now + BASH_REMATCH[1] * 999000))
    [[ ${reply} == *' 200' ]] && return 0
    [[ ${reply} == *' 409' ]] && return 1
    place=$(((place + 1) % ${#agents[@]}))
  done
  return 1
}

while ((SECONDS < end)); do
  post acquire "\"ttl\": \"3s\", \"wait\": \"2s\", \"idempotency_key\": \"$$-$((++attempt))\"" || continue
  [[ ${reply} =~ \"token\":\"([0-9]+)\" ]] && token=${BASH_REMATCH[1]}
  # After a wait little may be left of the promise.
  if post renew "\"token\": \"${token}\""; then
    read_clock
    begin=$((now + 10000000))
    sleep 0.03
    read_clock
    ((begin < until)) && echo "${token} ${begin} $((now < until ? now : until)) curl" >> "${file}"
  fi
  post release "\"token\": \"${token}\""
done
