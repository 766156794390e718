/**
 * Records the state that release 0.3.0 writes but cannot load. If RESTORE replaces a hash that has field deadlines with itself, that release
 * drops the hash from its index of deadlines, and then refuses every snapshot that has it.
 *
 *     node --conditions=@ferrite/source test/promises/stored-histories/record-unlisted-hashes.ts
 */
import type { Redis } from "ioredis";
import { LEVEL_0_3 } from "../../../packages/node/src/engine/feature-level.ts";
import { until } from "../../e2e/harness/cluster.ts";
import { runProgram } from "../../e2e/harness/program.ts";
import { releasedProgram } from "../releases/released-program.ts";
import { FAR_MS, SOON_MS } from "../stored-data/moments.ts";
import { pathOf, RecordedNodes, writeRecording } from "./recording.ts";

const DATABASES = [0, 5];
const OTHER_KEYS = [
  `SET string value PXAT ${FAR_MS}`,
  "RPUSH list a b",
  "SADD set a b",
  "ZADD scores 1 a 2 b",
  "XADD stream 1-1 field value",
  'JSON.SET document $ {"a":[1]}',
  "HSET listed a 1 b 2",
  `HPEXPIREAT listed ${FAR_MS} FIELDS 1 a`,
];
/** Enough fields for the paged form of a hash. */
const LARGE_FIELD_COUNT = 600;

async function write(client: Redis): Promise<void> {
  for (const database of DATABASES) {
    await client.select(database);
    for (const [command, ...words] of OTHER_KEYS.map((line) => line.split(" "))) {
      await client.call(command, ...words);
    }
    await client.hset("h", "b", "1");
    await client.call("HEXPIRE", "h", Math.floor((FAR_MS - Date.now()) / 1000), "FIELDS", 1, "b");
    await client.hset("expired", "b", "1");
    await client.call("HPEXPIRE", "expired", SOON_MS, "FIELDS", 1, "b");
    for (const key of ["h", "expired"]) await restoreOverItself(client, key);
  }
  const fields = Array.from({ length: LARGE_FIELD_COUNT }, (_, at) => [at, at]);
  await client.hset("large", ...fields.flat());
  await client.call("HPEXPIREAT", "large", FAR_MS, "FIELDS", 1, "7");
  await restoreOverItself(client, "large");
}

async function restoreOverItself(client: Redis, key: string): Promise<void> {
  await client.restore(key, 0, await client.dumpBuffer(key), "REPLACE");
}

const nodes = await RecordedNodes.prepare(1);
const { cluster } = nodes;
nodes.program = releasedProgram("efd6799");
try {
  await nodes.start();
  await until("the feature level has risen", async () => {
    return (await cluster.status(0)).get("feature_level") === LEVEL_0_3;
  });
  await nodes.withClient(0, write);
  const contents = await nodes.contents();
  await cluster.endAll();
  writeRecording("unlisted-hashes", { contents });
  nodes.saveDirectories("unlisted-hashes-in-log");

  await nodes.start();
  await nodes.run("SAVE");
  const { exitCode, errorOutput } = await runProgram(process.execPath, [
    nodes.program,
    "backup",
    pathOf("unlisted-hashes.backup"),
    "--port",
    `${cluster.nodes[0].port}`,
  ]);
  if (exitCode !== 0) throw new Error(errorOutput);
  await cluster.endAll();
  nodes.saveDirectories("unlisted-hashes-in-snapshot");

  // The recording has a purpose only if the release refuses it.
  cluster.spawn(0);
  await cluster.says(0, "a hash whose fields expire is not listed");
} finally {
  await nodes.close();
}
