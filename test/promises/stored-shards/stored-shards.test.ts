import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { unpack } from "../stored-data/unpack.ts";
import { clusterIn, KEYS } from "./sample.ts";

const archives = readdirSync(import.meta.dirname).filter((name) => name.endsWith(".tar.gz"));

test.each(archives)(
  "the shards in %s open at new addresses, with their keys, users and functions",
  async (archive) => {
    const folder = mkdtempSync(join(tmpdir(), "ferrite-stored-shards-"));
    const cluster = clusterIn(folder);
    onTestFinished(async () => {
      await cluster.close();
      rmSync(folder, { recursive: true, force: true });
    });
    unpack(join(import.meta.dirname, archive), folder);
    await cluster.prepareShard();
    const second = await cluster.prepareShard();
    await Promise.all([cluster.startShard(0), cluster.startShard(1)]);
    await expect
      .poll(async () => JSON.stringify(await cluster.shards[0].call(0, "CLUSTER", "SLOTS")))
      .toContain(`,${second.nodes[0].port},`);

    for (const key of KEYS) {
      expect([await cluster.call("GET", key), await cluster.call("LPOP", `{${key}}list`)]).toEqual([
        key,
        key,
      ]);
    }
    expect(await second.call(0, "DBSIZE")).toBe(KEYS.length / 2);
    expect(await second.call(0, "FCALL", "one", "0")).toBe(1);
    expect(await second.call(0, "AUTH", "shop", "any")).toBe("OK");
  },
);
