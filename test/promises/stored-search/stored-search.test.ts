import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { LEVEL_0_3 } from "../../../packages/node/src/engine/feature-level.ts";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { unpack } from "../stored-data/unpack.ts";
import { reachLevel, SCHEMA, withNode } from "./sample.ts";

/** The fixture has one search index in its snapshot and the other only in its Raft log, so that both ways of loading are tested. */
const INDEXES = ["saved", "logged"];
const NEARBY = "@at:[13.4 52.5 1 km]";

const LEGACY = { dialect: [1, "doc:1"], stemming: [0], order: [2, "doc:1", "doc:2"] };
const CURRENT = { dialect: [0], stemming: [1, "doc:1"], order: [2, "doc:2", "doc:1"] };

function unpacked(commit: string): string {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-stored-search-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  unpack(join(import.meta.dirname, `${commit}.tar.gz`), folder);
  return folder;
}

function search(client: Redis, index: string, query: string): Promise<unknown> {
  return client.call("FT.SEARCH", index, query, "NOCONTENT");
}

async function behaviourOf(client: Redis, index: string): Promise<unknown> {
  return {
    dialect: await search(client, index, "@t:red apple"),
    stemming: await search(client, index, "run"),
    order: await search(client, index, "shoes"),
  };
}

it("a search index of release 0.2.0 keeps its old query dialect, stemming and result order until it is dropped and created again", async () => {
  const folder = unpacked("1e3d5e2");
  await withNode(FERRITE, folder, async (ask, client) => {
    await reachLevel(ask, LEVEL_0_3);
    for (const index of INDEXES) expect(await behaviourOf(client, index)).toEqual(LEGACY);
    await ask("FT.ALTER saved SCHEMA ADD at GEO");
    expect(await behaviourOf(client, "saved")).toEqual(LEGACY);
    await ask("SAVE");
  });
  await withNode(FERRITE, folder, async (ask, client) => {
    expect(await search(client, "saved", NEARBY)).toEqual([1, "doc:1"]);
    for (const index of INDEXES) {
      expect(await behaviourOf(client, index)).toEqual(LEGACY);
      await ask(`FT.DROPINDEX ${index}`);
      await ask(`FT.CREATE ${index} ${SCHEMA}`);
      expect(await behaviourOf(client, index)).toEqual(CURRENT);
    }
  });
});

it.each([
  ["0.3.0", "efd6799"],
  ["0.4.0", "fcab50c"],
])(
  "search indexes and aliases that release %s altered or created keep their fields and their search behaviour",
  async (_release, commit) => {
    await withNode(FERRITE, unpacked(commit), async (_ask, client) => {
      for (const index of INDEXES) {
        expect(await behaviourOf(client, index)).toEqual(LEGACY);
        expect(await behaviourOf(client, `alias-${index}`)).toEqual(CURRENT);
        for (const name of [index, `new-${index}`, `alias-${index}`]) {
          expect(await search(client, name, NEARBY)).toEqual([1, "doc:1"]);
        }
      }
    });
  },
);
