/**
 * Records the data directories of a sharded cluster. Their snapshots hold the slot map, and their logs hold a move of keys.
 *
 *   node --conditions=@ferrite/source test/promises/stored-shards/record.ts COMMIT
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RespError } from "../../e2e/harness/resp-client.ts";
import { pack } from "../stored-data/pack.ts";
import { clusterIn, KEYS, LIBRARY } from "./sample.ts";

const folder = mkdtempSync(join(tmpdir(), "ferrite-stored-shards-"));
const cluster = clusterIn(folder);

async function run(...words: readonly string[]): Promise<void> {
  const reply = await cluster.call(...words);
  if (reply instanceof RespError) throw new Error(`${words[0]}: ${reply.text}`);
}

try {
  await cluster.prepareShard();
  await cluster.startShard(0);
  await cluster.shards[0].newestLevel();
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
