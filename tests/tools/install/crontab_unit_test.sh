#!/bin/bash
# Boots systemd with the shipped units, and checks that no process of a run outlives its runner.
#
#     tests/tools/install/crontab_unit_test.sh ROOT [PROGRAM]
#
# It needs root and systemd-nspawn (or NSPAWN). ROOT is not changed, and comes from
#     debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,procps,libssl3,libpam-systemd bookworm ROOT
set -u
root=$(realpath "${1:?a Debian root}")
program=$(realpath "${2:-bazel-bin/tools/cachalot}")
units=$(realpath "${UNITS:-tools/install/debian}")

# Everything ends with these namespaces.
if [[ -z ${WORK:-} ]]; then
  cgroup=$(findmnt -n -t cgroup2 -o TARGET | head -1)/cachalot-test.$$
  mkdir "$cgroup" || exit
  WORK=$(mktemp -d)
  (
    echo $BASHPID > "$cgroup/cgroup.procs"
    WORK=$WORK exec unshare --net --pid --cgroup --uts --ipc --mount-proc --kill-child "$0" "$@"
  )
  code=$?
  find "$cgroup" -depth -type d -exec rmdir {} \;
  rm -rf "$WORK"
  exit $code
fi

fail() {
  echo "FAILED: $*"
  on journalctl -n 30 -u cachalot-crontab
  exit 1
}
on() { nsenter -t "$(pgrep -P "$machine" -x systemd)" -a env -i PATH=/usr/sbin:/usr/bin "$@"; }
await() {
  local end=$((SECONDS + 60))
  until "$@" &> /dev/null; do
    ((SECONDS < end)) || fail "waited for $*"
    sleep 0.2
  done
}
is_gone() { ! on test -e "/proc/$1"; }
# Starts the unit, and sets `runner`, `under_su` and `daemon` to pids.
begin() {
  rm -f x/*.pid
  on systemctl start cachalot-crontab
  await test -s x/su.pid -a -s x/daemon.pid
  runner=$(on systemctl show -P MainPID cachalot-crontab)
  under_su=$(< x/su.pid) daemon=$(< x/daemon.pid)
  ((runner > 1)) || fail "the unit has no main process"
  on grep -q user.slice "/proc/$under_su/cgroup" || fail "su has not left the unit"
}

cd "$WORK" || exit
mount -t tmpfs -o mode=755 run /run
mount -t cgroup2 none /sys/fs/cgroup
mkdir -m 777 m upper work x /sys/fs/cgroup/m
chmod 755 upper
mount -t overlay overlay -o "lowerdir=$root,upperdir=upper,workdir=work" m || exit
install "$program" m/usr/bin/cachalot
install -m 644 "$units"/cachalot*.service m/lib/systemd/system/
install -d m/etc/cachalot/cron.d
sed /^await-init/d "$units/cachalot.toml" > m/etc/cachalot/cachalot.toml
chroot m sh -c 'useradd -r -U cachalot; useradd -m ann'
cat > x/work << 'END'
#!/bin/sh
test -e /x/$1.pid && exit
trap '' TERM
echo $$ > /x/$1.pid
until test -e /x/go; do sleep 0.2; done
touch /x/$1.done
END
chmod +x x/work
cat > m/etc/cachalot/cron.d/jobs << 'END'
# cachalot: su
@every 1s root su ann -c '/x/work su'
# cachalot: daemon
@every 1s ann setsid -w /x/work daemon
END
(
  echo $BASHPID > /sys/fs/cgroup/m/cgroup.procs
  exec setsid "${NSPAWN:-systemd-nspawn}" -bD m -M lock1 --private-network --register=no \
    --keep-unit --link-journal=no --resolv-conf=off --console=passive --bind="$WORK/x:/x"
) &> boot.log &
machine=$!
disown
await on systemctl start cachalot systemd-logind

echo "A killed runner takes its runs with it, also under su."
begin
on kill -KILL "$runner"
await is_gone "$under_su"
await is_gone "$daemon"
on systemctl stop cachalot-crontab

echo "If its watchdogs are killed too, systemd kills what is in the unit."
begin
on pkill -STOP -P "$runner"
on kill -STOP "$runner"
on pkill -KILL -P "$runner"
on kill -KILL "$runner"
await is_gone "$daemon"
on systemctl stop cachalot-crontab
on kill -KILL "$under_su"

echo "A stop lets the runs finish, and succeeds."
begin
on systemctl stop --no-block cachalot-crontab
await on journalctl -u cachalot-crontab -g 'waiting up to' "_PID=$runner"
touch x/go
on systemctl stop cachalot-crontab
[[ -e x/su.done && -e x/daemon.done ]] || fail "the drain has ended a run"
[[ $(on systemctl show -P Result cachalot-crontab) == success ]] || fail "the stop has failed"
on journalctl -n 3 -u cachalot-crontab | grep SIGKILL && fail "a clean stop has sent SIGKILL"
echo PASSED
