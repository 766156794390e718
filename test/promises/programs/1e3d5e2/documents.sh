#!/bin/sh
# JSON documents and search, which release 0.2.0 added.
set -e
one=$PORT_1 two=$PORT_2

redis-cli -p "$one" ft.create books on json prefix 1 book: schema '$.genre' as genre tag '$.year' as year numeric
redis-cli -p "$one" json.set book:1 '$' '{"genre":"crime","year":1939,"tags":[]}'
redis-cli -p "$one" json.set book:2 '$' '{"genre":"poetry","year":1922}'
redis-cli -p "$two" json.arrappend book:1 '$.tags' '"classic"'
redis-cli -p "$two" json.numincrby book:2 '$.year' 1
redis-cli -p "$one" json.get book:1 '$.tags'
redis-cli -p "$two" ft.search books '@genre:{crime}'
redis-cli -p "$two" ft.search books '@year:[1900 1930]' nocontent
redis-cli -p "$one" ft._list
redis-cli -p "$one" ft.dropindex books
redis-cli -p "$one" flushall
