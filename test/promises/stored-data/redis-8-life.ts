/**
 * Sample data for release 0.2.0: idempotent IDs, consumers' active times, version marks in the log, flushed keys in a
 * snapshot, and JSON.
 */
import type { Redis } from "ioredis";

async function runAsRedis8(client: Redis, lines: readonly string[]): Promise<void> {
  await client.config("SET", "announce-redis-version", "8.6");
  for (const line of lines) {
    const [command, ...words] = line.split(" ");
    await client.call(command, ...words);
  }
  await client.config("SET", "announce-redis-version", "7.0");
}

export function writeNewerStreams(client: Redis): Promise<void> {
  return runAsRedis8(client, [
    "XGROUP CREATE idempotent g 0 MKSTREAM",
    "XREADGROUP GROUP g never-active STREAMS idempotent >",
    "XCFGSET idempotent IDMP-DURATION 86400 IDMP-MAXSIZE 7",
    "XADD idempotent 1 n 0",
    "XADD idempotent IDMP shop first * n 1",
    "XADD idempotent IDMPAUTO shop * n 2",
    "XREADGROUP GROUP g worker STREAMS idempotent >",
  ]);
}

/** When the log is replayed, the first two writes add nothing only if the IDs in the snapshot were read correctly. */
export function changeNewerStreams(client: Redis): Promise<void> {
  return runAsRedis8(client, [
    "XADD idempotent IDMP shop first * n 1",
    "XADD idempotent IDMPAUTO shop * n 2",
    "XADD idempotent IDMP shop third * n 3",
    "XREADGROUP GROUP g other CLAIM 0 STREAMS idempotent >",
    "XACKDEL idempotent g ACKED IDS 1 1",
    "EVAL redis.call('SET','announced',redis.REDIS_VERSION) 0",
  ]);
}

export async function writeDocuments(client: Redis): Promise<void> {
  await client.call(
    "JSON.SET",
    "json:small",
    "$",
    '{"2":1.0,"1":[18446744073709551615,"é"],"n":1}',
  );
  await client.call("JSON.SET", "json:array", "$", '["x",null]');
  await client.call("JSON.SET", "indexed:1", "$", '{"n":1}');
  await client.call(
    "FT.CREATE",
    ..."i ON JSON PREFIX 1 indexed: SCHEMA $.n AS n NUMERIC".split(" "),
  );
}

/** When the log is replayed, the first write deletes a key only if the index definition in the snapshot was read correctly. */
export async function changeDocuments(client: Redis): Promise<void> {
  await client.call("FT.DROPINDEX", "i", "DD");
  await client.call("JSON.NUMINCRBY", "json:small", "$.n", "0.5");
  await client.call("JSON.DEL", "json:array", "$[?(@ == null)]");
  await client.call("JSON.MSET", "json:new", "$", "{}", "json:new", "$.a", "true");
}

export async function saveDuringFlush(client: Redis): Promise<void> {
  await client.select(3);
  await client.eval("for i = 1, 2000 do redis.call('SET', i, '') end", 0);
  await Promise.all([client.flushdb("ASYNC"), client.save()]);
  await client.select(0);
}

/** The features of Redis 8.12, which release 0.5.0 has added. */
export async function writeExpiringMembers(client: Redis): Promise<void> {
  const members = Array.from({ length: 600 }, (_, at) => `member ${at}`);
  await client.sadd("expiring-members", ...members);
  await client.call(
    "SPEXPIREAT",
    "expiring-members",
    4_102_444_800_000,
    "MEMBERS",
    300,
    ...members.slice(300),
  );
  await client.call("BLESS", "SET", "expiring-members", "NO-EVICT");
}

/** When the log is replayed, this finds the mark only if the snapshot was read correctly. */
export async function countBlessedKeys(client: Redis): Promise<void> {
  await client.eval(
    "redis.call('SET', 'marks', #redis.call('BLESS', 'GET', 'expiring-members'))",
    0,
  );
}
