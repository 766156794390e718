"""Usage: rounds.py redis-py|valkey-glide PORT. Runs one round for each line of input; see ../other-languages.test.ts."""
import asyncio
import sys
import time

HOST = "127.0.0.1"
PORT = int(sys.argv[2])
ATTEMPTS = 200


def redis_py():
    import redis
    from redis.cache import CacheConfig

    cached = redis.Redis(HOST, PORT, protocol=3, cache_config=CacheConfig())
    writer = redis.Redis(HOST, PORT)
    for line in sys.stdin:
        value = line.strip().encode()
        writer.set("cached", value)
        # The invalidation arrives on another connection than the reply to the write.
        for _ in range(ATTEMPTS):
            if cached.get("cached") == value:
                break
            time.sleep(0.01)
        assert cached.get("cached") == value
        assert cached.get_cache().size == 1
        print(value.decode(), flush=True)


async def valkey_glide():
    import glide

    client = await glide.GlideClient.create(glide.GlideClientConfiguration([glide.NodeAddress(HOST, PORT)]))
    while value := (await asyncio.to_thread(sys.stdin.readline)).strip():
        # The default timeout of 250 ms is shorter than an election.
        for _ in range(ATTEMPTS):
            try:
                await client.mset({"glide-a": value, "glide-b": value})
                found = await client.mget(["glide-a", "glide-b"])
                break
            except glide.TimeoutError:
                found = None
        assert found == [value.encode()] * 2, found
        print(value, flush=True)


if sys.argv[1] == "redis-py":
    redis_py()
else:
    asyncio.run(valkey_glide())
