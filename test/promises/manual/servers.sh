#!/bin/bash
# Servers for the manual, inside the machine of machine.sh. Each has its own network namespace, /etc, /var/lib and home of root.
# This script is installed as ssh, scp and systemctl, and does as much of their work as the manual needs.
#
#   servers.sh create ADDRESS...    creates the servers and installs those commands
#   servers.sh crash ADDRESS...     disconnects the servers and kills their processes
set -eu

create() {
  ip address flush dev lo scope global
  ip link add servers type bridge
  ip address add 10.255.0.1/8 dev servers
  ip link set servers up
  for name in ssh scp systemctl; do ln -sf "$(realpath "$0")" "/usr/local/bin/$name"; done
  for address in "$@"; do
    mkdir -p "/servers/$address"/{root,var/lib}
    chmod 700 "/servers/$address/root"
    cp -a /etc "/servers/$address/"
    ip netns add "$address"
    ip link add "v$address" master servers type veth peer eth0 netns "$address"
    ip link set "v$address" up
    nsenter "--net=/run/netns/$address" sh -c "ip address add $address/8 dev eth0; ip link set eth0 up; ip link set lo up"
  done
}

crash() {
  for address in "$@"; do ip link set "v$address" down; done
  for address in "$@"; do ip netns pids "$address" | xargs -r kill -KILL; done
}

remote() {
  local address=${1#*@}
  shift
  exec nsenter "--net=/run/netns/$address" unshare --mount sh -ec "
    for folder in etc root var/lib; do mount --bind /servers/$address/\$folder /\$folder; done
    cd ~root
    exec env -i HOME=\$PWD PATH=/usr/local/bin:/usr/sbin:/usr/bin sh -c \"\$0\"" "$*"
}

copy() {
  local host=${3%:}
  cp -r "$2" "/servers/${host#*@}/root/"
}

setting() {
  sed -n "s/^$2=//p" "/etc/systemd/system/$1.service"
}

start() {
  local user state log=/var/lib/$1.log
  if kill -0 "$(cat "/var/lib/$1.pid")" 2> /dev/null; then return; fi
  user=$(setting "$1" User)
  state=$(setting "$1" StateDirectory)
  install -d -o "$user" -g "$user" -m "$(setting "$1" StateDirectoryMode)" "/var/lib/$state"
  cd "/$(setting "$1" WorkingDirectory)"
  umask "$(setting "$1" UMask)"
  # The loop is Restart=.
  setsid setpriv --reuid "$user" --regid "$user" --clear-groups \
    sh -c "for _ in \$(seq 20); do $(setting "$1" ExecStart) && break; sleep $(setting "$1" RestartSec); done" \
    >> "$log" 2>&1 < /dev/null &
  echo $! > "/var/lib/$1.pid"
  # Like the node's notification, this waits for a limited time if other nodes are missing.
  if [ "$(setting "$1" Type)" = notify ]; then
    for _ in {1..100}; do
      if grep -q 'Ready to accept connections' "$log"; then break; fi
      sleep 0.1
    done
  fi
}

control() {
  case "$*" in
    daemon-reload) systemd-analyze verify /etc/systemd/system/ferrite*.service ;;
    "enable --now "*) start "$3" ;;
    "enable "*) test -f "/etc/systemd/system/$2.service" ;;
    "restart "*)
      if [ -f "/var/lib/$2.pid" ]; then kill -- "-$(cat "/var/lib/$2.pid")" && rm "/var/lib/$2.pid"; fi
      start "$2"
      ;;
    *) false ;;
  esac
}

case $(basename "$0") in
  ssh) remote "$@" ;;
  scp) copy "$@" ;;
  systemctl) control "$@" ;;
  *) "$@" ;;
esac
