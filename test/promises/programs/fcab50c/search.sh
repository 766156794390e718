#!/bin/sh
# Ranked search, aliases and aggregation, which release 0.3.0 added.
set -e
one=$PORT_1 two=$PORT_2

redis-cli -p "$one" ft.create shoes prefix 1 shoe: schema title text brand tag
redis-cli -p "$one" hset shoe:1 title 'red shoes for running in the rain' brand acme price 80
redis-cli -p "$one" hset shoe:2 title 'running shoes' brand acme price 60
redis-cli -p "$one" hset shoe:3 title 'sandals' brand other price 20
redis-cli -p "$two" ft.search shoes run nocontent
redis-cli -p "$two" ft.search shoes '%sandels%' nocontent
redis-cli -p "$one" ft.alter shoes schema add price numeric
redis-cli -p "$one" ft.aliasadd shop shoes
redis-cli -p "$two" ft.aggregate shop '*' groupby 1 @brand reduce sum 1 @price as total sortby 2 @brand asc
redis-cli -p "$one" ft.aliasdel shop
redis-cli -p "$one" ft.dropindex shoes
redis-cli -p "$one" flushall
