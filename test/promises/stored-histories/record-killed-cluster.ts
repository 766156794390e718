/**
 * Records three nodes of a release that were killed with cold pages, rolled-back scripts and a running import.
 *
 *     node --conditions=@ferrite/source test/promises/stored-histories/record-killed-cluster.ts COMMIT
 *
 * The same writes run twice. The first node has both rounds only in its log, the second has a snapshot between them, and the third
 * has one after both. The second round gives the recorded contents only if the whole state of the first was loaded.
 */
import { deepStrictEqual, match, ok } from "node:assert";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../e2e/harness/cluster.ts";
import { RespError, type RespValue } from "../../e2e/harness/resp-client.ts";
import { RELEASE_LEVELS, releasedProgram } from "../releases/released-program.ts";
import { FAR_MS } from "../stored-data/moments.ts";
import { RecordedNodes, writeRecording } from "./recording.ts";

const DESTRUCTIVE = `redis.call('INCR', 'rounds') redis.call('DEL', 'hash', 'string') redis.call('LTRIM', 'list', 0, 0)
  redis.call('ZPOPMIN', 'zset', 50) redis.call('SET', 'never stored', '')`;
const ENDLESS = "while true do end";
const HOARD = "local kept = {} for i = 1, 200 do kept[i] = string.rep('x', 1048576 + i) end";
/** This script calls a renamed command, and stores the subscriber count and what the stopped scripts have left. */
const SUMMARY = `return redis.call('RPUSH', 'summary', redis.call('GET', 'rounds'), redis.call('FIELDCOUNT', 'hash'),
  redis.call('LLEN', 'list'), redis.call('ZCARD', 'zset'), redis.call('PUBLISH', 'news', ''))`;
const ELEMENTS_PER_ROUND = 100;
/** More than the values without pages have. */
const COLD_BYTES_PER_ROUND = 20_000;

const [commit = ""] = process.argv.slice(2);
const level = RELEASE_LEVELS[commit];
if (level === undefined) throw new Error("name a release: record-killed-cluster.ts COMMIT");

const nodes = await RecordedNodes.prepare(3);
const { cluster } = nodes;
nodes.program = releasedProgram(commit);
try {
  writeFileSync(join(cluster.directory, "node.conf"), "rename-command hlen fieldcount\n");
  for (const { index } of cluster.nodes) {
    cluster.spawnWith(index, ["node.conf", ...cluster.flags(index)], cluster.directory);
  }
  for (const { index } of cluster.nodes) await cluster.ready(index);
  await until("the feature level has risen", async () => {
    return (await cluster.status(0)).get("feature_level") === level;
  });
  const limits = ["request-work-limit", "200", "request-memory-limit", "8mb"];
  await nodes.run("CONFIG", "SET", "maxdisk", "1gb", "debug-spill-bytes", "256", ...limits);
  const subscriber = await cluster.client(0);
  await subscriber.call("SUBSCRIBE", "news");
  await nodes.run("FERRITE.IMPORT", "BEGIN", "recorded");
  for (const round of [1, 2]) {
    await writeCollections(round);
    await stopScripts();
    await continueImport(round);
    await nodes.run("EVAL", SUMMARY, "0");
    await cluster.caughtUp();
    deepStrictEqual(await cluster.call(round, "SAVE"), "OK");
  }
  const contents = await nodes.contents();
  for (const index of [1, 2]) deepStrictEqual(await nodes.contents(index), contents);
  deepStrictEqual((await cluster.status(0)).get("snapshot_index"), 0);
  await cluster.endAll();
  subscriber.close();
  nodes.saveDirectories(`killed-cluster-${commit}`);
  writeRecording(`killed-cluster-${commit}`, { contents });
} finally {
  await nodes.close();
}

function expectError(reply: RespValue, pattern: RegExp): void {
  ok(reply instanceof RespError, `expected an error, but got ${JSON.stringify(reply)}`);
  match(reply.text, pattern);
}

async function writeCollections(round: number): Promise<void> {
  const words = Array.from({ length: ELEMENTS_PER_ROUND }, (_, at) =>
    `${round}-${at}`.padEnd(80, "x"),
  );
  const pairs = words.flatMap((word, at) => [`${round}${at}`, word]);
  await nodes.run("INCR", "rounds");
  await nodes.run("APPEND", "string", words.slice(0, 10).join());
  await nodes.run("HSETEX", "hash", "PXAT", `${FAR_MS}`, "FIELDS", `${words.length}`, ...pairs);
  await nodes.run("RPUSH", "list", ...words);
  await nodes.run("SADD", "set", ...words);
  await nodes.run("ZADD", "zset", ...pairs);
  await nodes.run("XADD", "stream", `${round}`, ...pairs);
  await until("the pages are on disk", async () => {
    return (
      Number((await cluster.info(0, "tiering")).get("tiering_cold_bytes")) >=
      COLD_BYTES_PER_ROUND * round
    );
  });
}

async function stopScripts(): Promise<void> {
  const stopped = (index: number, ending: string): Promise<RespValue> =>
    cluster.call(index, "EVAL", `${DESTRUCTIVE} ${ending}`, "0");
  expectError(await stopped(0, "redis.abort('changed my mind')"), /changed my mind.*undone/);
  expectError(await stopped(1, ENDLESS), /the work limit.*undone/);
  expectError(await stopped(2, HOARD), /request-memory-limit.*undone/);
}

/** The import has two lanes. A request that repeats the latest one of its lane has no effect. */
async function continueImport(round: number): Promise<void> {
  const apply = (
    lane: number,
    sequence: number,
    ...lines: readonly string[]
  ): Promise<RespValue> => {
    const commands = lines
      .map((line) => line.split(" "))
      .flatMap((words) => [`${words.length}`, ...words]);
    return cluster.call(
      0,
      "FERRITE.IMPORT",
      "APPLY",
      "recorded",
      `${lane}`,
      `${sequence}`,
      ...commands,
    );
  };
  for (let sequence = 1; sequence <= round; sequence++) {
    // An expired key stays during an import, so that the source's later write can still keep it.
    const expiry = sequence === 1 ? "SET revived value PXAT 1000" : "PERSIST revived";
    deepStrictEqual(await apply(0, sequence, "INCR imported", expiry), "OK");
  }
  expectError(await apply(1, round, "INCR imported", "LPOP hash"), /WRONGTYPE/);
}
