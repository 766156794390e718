"""redis-py in cluster mode: see ../clients.test.ts."""

import os

from redis.cluster import RedisCluster

KEYS = [f"py:{index}" for index in range(40)]
INCREMENT = "return redis.call('INCR', KEYS[1])"
LIBRARY = "#!lua name=py\nredis.register_function('py_get', function(keys) return redis.call('GET', keys[1]) end)"


def check(actual, expected):
    assert actual == expected, f"got {actual!r}, expected {expected!r}"


def receive(get):
    for _ in range(600):
        message = get(timeout=0.1)
        if message is not None and message["type"].endswith("message"):
            return message["data"]
    raise TimeoutError("no message arrived")


client = RedisCluster(
    "127.0.0.1", int(os.environ["PORT"]), password=os.environ["PASSWORD"], decode_responses=True
)
client.mset({"{py}a": "1", "{py}b": "2"})
check(client.mget("{py}a", "{py}b"), ["1", "2"])
check(client.pipeline(transaction=True).incr("{py}a").incr("{py}b").execute(), [2, 3])
pipeline = client.pipeline()
for key in KEYS:
    pipeline.set(key, 0)
check(pipeline.execute(), [True] * len(KEYS))
check(sorted(client.scan_iter("py:*")), sorted(KEYS))
client.function_load(LIBRARY, replace=True)
check([client.fcall("py_get", 1, key) for key in KEYS], ["0"] * len(KEYS))

for node in client.get_primaries():
    with client.pubsub(node=node) as subscriber:
        subscriber.subscribe("py")
        subscriber.get_message(timeout=60)
        client.publish("py", node.name)
        check(receive(subscriber.get_message), node.name)
subscriber = client.pubsub()
subscriber.ssubscribe("py")
subscriber.get_sharded_message(timeout=60)
client.spublish("py", "sharded")
check(receive(subscriber.get_sharded_message), "sharded")

sha = client.script_load(INCREMENT)
count = 0
while not client.exists("stop"):
    check([client.incr(key) for key in KEYS], [count + 1] * len(KEYS))
    check([client.evalsha(sha, 1, key) for key in KEYS], [count + 2] * len(KEYS))
    pipeline = client.pipeline()
    for key in KEYS:
        pipeline.incr(key)
    check(pipeline.execute(), [count + 3] * len(KEYS))
    for key in KEYS:
        check(client.pipeline(transaction=True).incr(key).get(key).execute(), [count + 4, str(count + 4)])
    count += 4
    client.hincrby("rounds", "redis-py")
