/**
 * Records the data directories of a sharded cluster. Their snapshots hold the slot map, and their logs hold a move of keys.
 *
 *   node --conditions=@ferrite/source test/promises/stored-shards/record.ts COMMIT [PROGRAM]
 *
 * PROGRAM is the absolute path of the compiled `packages/cli/dist/bin.js` of that commit (default: of this checkout).
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LEVEL_0_2 } from "../../../packages/node/src/engine/feature-level.ts";
import { until } from "../../e2e/harness/cluster.ts";
import { RespError } from "../../e2e/harness/resp-client.ts";
import { pack } from "../stored-data/pack.ts";
import { clusterIn, KEYS, LIBRARY } from "./sample.ts";

const folder = mkdtempSync(join(tmpdir(), "ferrite-stored-shards-"));
const cluster = clusterIn(folder, process.argv[3]);

async function run(...words: readonly string[]): Promise<void> {
  const reply = await cluster.call(...words);
  if (reply instanceof RespError) throw new Error(`${words[0]}: ${reply.text}`);
}

try {
  await cluster.prepareShard();
  await cluster.startShard(0);
  await until("the feature level allows shards", async () => {
    return Number((await cluster.shards[0].status(0)).get("feature_level")) >= LEVEL_0_2;
  });
  for (const key of KEYS) {
    await run("SET", key, key);
    await run("RPUSH", `{${key}}list`, key);
  }
  await run("FUNCTION", "LOAD", LIBRARY);
  await cluster.addShard();
  for (const shard of cluster.shards) await shard.call(0, "SAVE");
  await run("ACL", "SETUSER", "shop", "on", "nopass", "~key*", "+get");
  await cluster.rebalance();
  for (const shard of cluster.shards) await shard.end(0, "SIGTERM");
  pack(folder, join(import.meta.dirname, `${process.argv[2]}.tar.gz`), ["*/audit"]);
} finally {
  await cluster.close();
  rmSync(folder, { recursive: true, force: true });
}
