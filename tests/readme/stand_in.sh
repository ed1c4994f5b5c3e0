#!/bin/bash
# Acts as the program under whose name it is called: one that the manual uses,
# but that a test cannot run. See STAND_INS in commands_test.py.
set -euo pipefail

readonly source=/usr/local/src/cachalot
readonly pid_file=/run/cachalot.pid

stop_unit() {
  local pid
  pid="$(cat "${pid_file}")"
  kill "${pid}"
  timeout 20 tail --pid="${pid}" --sleep-interval=0.02 -f /dev/null
}

start_unit() {
  local words
  read -ra words < <(sed -n 's|^ExecStart=/usr/bin/||p' "${source}/cachalot.service")
  mkdir -p /run/cachalot
  install -d -m 700 /var/lib/cachalot
  setsid "${words[@]}" >> /var/cachalot.log 2>&1 &
  echo $! > "${pid_file}"
}

# Runs the image's entry point with what follows the image's name, and an agent
# in the background. The container's /certs is /var/certs.
run_container() {
  while [[ "$1" != localhost/cachalot:* ]]; do
    [[ "$1" != -e ]] || export "${2?}"
    shift
  done
  shift
  [[ "$1" == agent ]] || exec cachalot "$@"
  CACHALOT_DEV_CERTS=/var/certs setsid cachalot "$@" > /var/container.log 2>&1 &
}

case "${0##*/} $*" in
  "apt install ./cachalot_"*.deb) cp "${source}/cachalot.toml" /etc/cachalot/ ;;
  "systemctl enable --now cachalot" | "systemctl start cachalot") start_unit ;;
  "systemctl disable --now cachalot" | "systemctl stop cachalot") stop_unit ;;
  "systemctl restart cachalot")
    stop_unit
    start_unit
    ;;
  "bazel test //..." | "bazel test //tests:quick" | "slow.sh ") ;;
  "bazel "*" //tools:"*)
    [[ "$*" =~ //tools:([a-z_]+) ]]
    grep -q "^    name = \"${BASH_REMATCH[1]}\",$" "${source}/BUILD"
    ;;
  "kubectl exec "* | "docker compose exec "*)
    while [[ "$1" != cachalot ]]; do shift; done
    exec "$@"
    ;;
  "kubectl create secret "*)
    for word in "$@"; do
      [[ "${word}" != --from-file=* ]] || test -f "${word#*=}"
    done
    ;;
  "docker run "*) run_container "$@" ;;
  "docker logs cachalot") cat /var/container.log ;;
  "docker cp cachalot:/certs/. "*) cp -r /var/certs/. "$3" ;;
  "docker load -i "*.oci.tar | "docker tag "* | "docker push "*) ;;
  "kubectl create configmap "*) ;;
  "kubectl apply "* | "docker compose up "* | "docker compose cp "*) ;;
  *)
    echo "there is no stand-in for: ${0##*/} $*" >&2
    exit 1
    ;;
esac
