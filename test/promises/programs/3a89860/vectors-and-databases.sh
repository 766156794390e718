#!/bin/sh
# Commands that release 0.1.0 added: vector sets, expiring hash fields and databases.
set -e
one=$PORT_1 two=$PORT_2

redis-cli -p "$one" vadd places values 2 1 0 east
redis-cli -p "$one" vadd places values 2 0 1 north setattr '{"cold":true}'
redis-cli -p "$two" vsim places values 2 1 0.1 count 1
redis-cli -p "$two" vgetattr places north
redis-cli -p "$two" type places

redis-cli -p "$one" hsetex session ex 1000 fields 2 user ann theme dark
redis-cli -p "$two" hgetdel session fields 1 theme
redis-cli -p "$two" hgetall session

redis-cli -p "$one" -n 2 set colour blue
redis-cli -p "$two" -n 2 move colour 3
redis-cli -p "$one" -n 3 get colour
redis-cli -p "$one" eval 'return redis.sha1hex("abc")' 0
