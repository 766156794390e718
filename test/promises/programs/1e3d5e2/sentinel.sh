#!/bin/sh
# A client finds the master through the Sentinel protocol, which release 0.2.0 added.
set -e
sentinel=$OWN_HTTP_PORT
ferrite start --node-name alone --data-dir data --port "$OWN_PORT" --http-port auto \
  --set "sentinel-port=$sentinel" --set sentinel-master-name=shop --set loglevel=warn &
node=$!
trap 'kill -9 $node 2> /dev/null || true' EXIT
until redis-cli -p "$OWN_PORT" set ready yes 2> /dev/null | grep -q OK; do
  kill -0 $node
  sleep 0.2
done

master=$(redis-cli -p "$sentinel" sentinel get-master-addr-by-name shop | tail -n 1)
redis-cli -p "$master" role | head -n 1
redis-cli -p "$master" set key value
redis-cli -p "$sentinel" sentinel replicas shop
kill -TERM $node
wait $node
echo stopped
