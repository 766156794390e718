/** Restores only the first shard, into the running cluster. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { FERRITE } from "../harness/cluster.ts";
import { runProgram } from "../harness/program.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

async function ferrite(...words: readonly string[]): Promise<void> {
  const { exitCode, errorOutput } = await runProgram(process.execPath, [FERRITE, ...words]);
  expect(exitCode, errorOutput).toBe(0);
}

it("a deleted user stays deleted, and later users, indexes and settings stay, when the first shard is restored", async () => {
  const cluster = await ShardedCluster.start();
  onTestFinished(() => cluster.close());
  const [first, other] = cluster.shards;
  const folder = join(other.directory, "backups/");
  await cluster.call("ACL", "SETUSER", "leaver", "on", ">secret", "~*", "+@all");
  await ferrite("backup", folder, "--port", String(first.nodes[0].port));
  expect([
    await cluster.call("ACL", "DELUSER", "leaver"),
    await cluster.call("ACL", "SETUSER", "newcomer", "on", ">secret", "+@all"),
    await cluster.call("FT.CREATE", "books", "SCHEMA", "title", "TAG"),
    await cluster.call("CONFIG", "SET", "maxmemory-policy", "volatile-lru"),
  ]).toEqual([1, "OK", "OK", "OK"]);
  const connected = await other.client(0);
  onTestFinished(() => connected.close());
  await connected.call("AUTH", "newcomer", "secret");

  await first.end(0, "SIGKILL");
  rmSync(first.nodes[0].dataDir, { recursive: true });
  await ferrite("restore", folder, ...first.flags(0));
  await cluster.startShard(0);
  await cluster.settled();
  expect(await connected.call("ACL", "WHOAMI")).toBe("newcomer");
  // The merged state must also survive a restart.
  await first.end(0, "SIGKILL");
  await cluster.startShard(0);
  for (const shard of cluster.shards) {
    expect(await shard.call(0, "ACL", "USERS")).toEqual(["default", "newcomer"]);
    expect(await shard.call(0, "FT._LIST")).toEqual(["books"]);
    expect(await shard.call(0, "CONFIG", "GET", "maxmemory-policy")).toContain("volatile-lru");
  }
}, 150_000);
