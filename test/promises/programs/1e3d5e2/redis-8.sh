#!/bin/sh
# Commands of Redis 8 and Valkey, and the request limits, which release 0.2.0 added.
set -e
one=$PORT_1 two=$PORT_2

redis-cli -p "$one" msetex 2 owner ann state open ex 1000
redis-cli -p "$two" set owner bob ifeq ann
redis-cli -p "$two" set owner eve ifeq ann
redis-cli -p "$one" digest owner
redis-cli -p "$one" delex owner ifne bob
redis-cli -p "$one" delifeq owner bob

first=$(redis-cli -p "$one" xadd orders idmp shop 17 '*' item tea)
test "$first" = "$(redis-cli -p "$two" xadd orders idmp shop 17 '*' item tea)"
redis-cli -p "$two" xdelex orders delref ids 1 "$first"

redis-cli -p "$one" config set request-memory-limit 256mb busy-reply-threshold 10000
redis-cli -p "$one" config get lua-time-limit
redis-cli -p "$one" config get request-memory-limit
redis-cli -p "$one" --rdb dump.rdb > copied.txt 2>&1
head -c 5 dump.rdb; echo
redis-cli -p "$one" flushall
