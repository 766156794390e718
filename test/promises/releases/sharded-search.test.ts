/** A shard of release 0.2.0 copies the first shard's index definitions, so it must never receive one that it cannot read. */
import { expect, it, onTestFinished } from "vitest";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { RespError } from "../../e2e/harness/resp-client.ts";
import { JOIN_TOKEN, ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";
import { releasedProgram } from "./released-program.ts";

const SETTINGS = { shards: "2", "join-token": JOIN_TOKEN };

it.each([0, 1])(
  "defines only indexes of release 0.2.0 until shard %i is upgraded too",
  { timeout: 600_000 },
  async (late) => {
    const released = releasedProgram("1e3d5e2");
    const programs = [released, released];
    const cluster = new ShardedCluster({ settings: SETTINGS });
    onTestFinished(() => cluster.close());
    for (const id of [0, 1]) await cluster.prepareShard({ programOf: () => programs[id] });
    await Promise.all([0, 1].map((id) => cluster.startShard(id)));
    await cluster.settled(2);
    const upgrade = async (id: number): Promise<void> => {
      await cluster.shards[id].end(0, "SIGTERM");
      programs[id] = FERRITE;
      await cluster.startShard(id);
      await cluster.shards[id].newestLevel();
    };
    const ask = async (line: string): Promise<unknown> => {
      const reply = await cluster.shards[1 - late].call(0, ...line.split(" "));
      return reply instanceof RespError ? reply.text : reply;
    };
    for (const key of ["{a}", "{b}"]) await cluster.call("HSET", key, "t", "running");

    await upgrade(1 - late);
    await expect.poll(() => ask("FT._LIST")).toEqual([]);
    expect(await ask("FT.CREATE old SCHEMA t TEXT")).toBe("OK");
    expect(await ask("FT.CREATE new SCHEMA t TEXT at GEO")).toContain("'GEO' is not supported");
    for (const line of ["FT.ALTER old SCHEMA ADD n TAG", "FT.ALIASADD alias old"]) {
      expect(await ask(line)).toContain("all shards must be upgraded");
    }
    expect(await ask("FT.SEARCH old running NOCONTENT")).toEqual([2, "{a}", "{b}"]);

    await upgrade(late);
    await expect.poll(() => ask("FT.ALIASUPDATE alias old"), { timeout: 30_000 }).toBe("OK");
    expect(await ask("FT.SEARCH alias run NOCONTENT")).toEqual([0]);
    for (const line of [
      "FT.CREATE new SCHEMA at GEO",
      "FT.ALIASUPDATE alias new",
      "FT.ALTER alias SCHEMA ADD t TEXT",
    ]) {
      expect(await ask(line)).toBe("OK");
    }
    expect(await ask("FT.SEARCH alias run NOCONTENT")).toEqual([2, "{a}", "{b}"]);
    expect(await ask("FT.ALIASDEL alias")).toBe("OK");

    if (late === 0) return;
    const third = await cluster.prepareShard({ programOf: () => released });
    third.spawn(0);
    await third.says(0, "run a later release than this group");
  },
);
