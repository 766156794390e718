"""Writes with a Sentinel client and a cluster client, kills the leader, and reads: see ../first-reads.test.ts.

Each input line is a value and the leader's process ID. Each output line has the first value that each client read after the kill.
"""
import json
import logging
import os
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from redis.backoff import NoBackoff
from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import RedisClusterException, RedisError
from redis.retry import Retry
from redis.sentinel import Sentinel

# The cluster client logs every topology refresh that finds no leader.
logging.getLogger("redis.cluster").addFilter(lambda record: "Topology refresh failed" not in record.getMessage())

TIMEOUT_SECONDS = 120
# The library's own backoff would delay the read until the new leader has caught up.
OPTIONS = {"decode_responses": True, "socket_timeout": 10, "retry": Retry(NoBackoff(), 0)}


def addresses(variable):
    return [("127.0.0.1", int(port)) for port in os.environ[variable].split(",")]


def first_success(request):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        try:
            return request()
        except (RedisError, RedisClusterException):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.001)


def write_and_read(name, value, kill):
    client = clients[name]
    assert first_success(lambda: client.set(name, value))
    kill.wait(TIMEOUT_SECONDS)
    return first_success(lambda: client.get(name))


clients = {
    "sentinel": Sentinel(addresses("SENTINEL_PORTS"), **OPTIONS).master_for("mymaster"),
    "cluster": RedisCluster(startup_nodes=[ClusterNode(*address) for address in addresses("PORTS")], **OPTIONS),
}
with ThreadPoolExecutor(len(clients)) as threads:
    for line in sys.stdin:
        value, leader = line.split()
        # The signal follows the last acknowledgement at once, so that the followers may not know yet that the write is committed.
        kill = threading.Barrier(len(clients), lambda: os.kill(int(leader), signal.SIGKILL))
        reads = {name: threads.submit(write_and_read, name, value, kill) for name in clients}
        print(json.dumps({name: read.result() for name, read in reads.items()}), flush=True)
