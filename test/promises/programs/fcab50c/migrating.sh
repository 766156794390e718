#!/bin/sh
# Exports for Valkey and with users, imports of an append-only file, and `ferrite init`, which release 0.4.0 added.
set -e
one=$PORT_1 two=$PORT_2

printf '*3\r\n$3\r\nSET\r\n$5\r\ncount\r\n$1\r\n1\r\n*2\r\n$4\r\nINCR\r\n$5\r\ncount\r\n' >appendonly.aof
ferrite import appendonly.aof --port "$one" >import.txt 2>&1
redis-cli -p "$two" get count

ferrite export dump.rdb --for valkey-9.0 --users users.acl --port "$one" >export.txt 2>&1
cut -d ' ' -f 1-3 users.acl
redis-cli -p "$one" flushall
ferrite import dump.rdb --port "$two" >import.txt 2>&1
redis-cli -p "$one" get count
redis-cli -p "$one" flushall

mkdir setup
(cd setup && ferrite init node1=192.0.2.1 node2=192.0.2.2 node3=192.0.2.3) >init.txt 2>&1
ls setup/node?/ferrite.conf setup/node?/install.sh setup/certs/ca.pem
