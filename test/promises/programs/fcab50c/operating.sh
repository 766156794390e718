#!/bin/sh
# Cluster-wide settings, values on disk and hot keys, which release 0.3.0 added.
set -e
one=$PORT_1 two=$PORT_2

redis-cli -p "$two" config get default-read-consistency
redis-cli -p "$one" config set request-work-limit 4000
redis-cli -p "$one" config get request-work-limit

redis-cli -p "$one" config set maxmemory 2mb maxdisk 1gb
for number in $(seq 100); do
  echo "setrange value:$number 49999 x"
done | redis-cli -p "$one" | sort -u
for _ in $(seq 300); do
  redis-cli -p "$one" info tiering | grep -q '^tiering_cold_keys:[1-9]' && echo 'values are on disk' && break
  sleep 0.2
done
redis-cli -p "$two" dbsize
redis-cli -p "$two" getrange value:1 -1 -1

redis-cli -p "$one" hotkeys start metrics 1 net count 1
redis-cli -p "$one" strlen value:7
redis-cli -p "$one" hotkeys stop
redis-cli -p "$one" hotkeys get | grep '^value:'
redis-cli -p "$one" hotkeys reset
redis-cli -p "$one" flushall
redis-cli -p "$one" config set maxmemory 0 maxdisk 0 request-work-limit 5000
