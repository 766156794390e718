#!/bin/sh
# Scripts that roll back, bounded counters, released stream entries and the role of a node, which release 0.4.0 added.
set -e
one=$PORT_1 two=$PORT_2

redis-cli -p "$one" set stock 1
redis-cli -p "$two" eval "if server.call('DECRBY', KEYS[1], 2) < 0 then redis.abort('SOLDOUT') end" 1 stock
redis-cli -p "$one" get stock
redis-cli -p "$two" eval "return redis.call('PUBSUB', 'NUMSUB', 'news')" 0

redis-cli -p "$one" increx visits byint 2 ubound 3
redis-cli -p "$two" increx visits byint 2 ubound 3
redis-cli -p "$one" hsetex session nx fields 1 user ada
redis-cli -p "$two" hsetex session nx fields 1 user bob

redis-cli -p "$one" xgroup create jobs workers 0 mkstream
redis-cli -p "$one" xadd jobs 1 task mail
redis-cli -p "$two" xreadgroup group workers first streams jobs '>'
redis-cli -p "$two" xnack jobs workers fail ids 1 1
redis-cli -p "$one" xautoclaim jobs workers second 60000 0 justid

redis-cli -p "$two" role | head -1
redis-cli -p "$one" flushall
