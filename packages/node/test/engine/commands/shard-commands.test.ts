import { beforeEach, describe, expect, it } from "vitest";
import { NO_SHARDS } from "../../../src/cluster/shards/shards-view.ts";
import { SHARD_NAMES_MAX } from "../../../src/engine/shards/map-changes.ts";
import { ShardState } from "../../../src/engine/shards/shard-state.ts";
import type { Shard, ShardChange, SlotMove } from "../../../src/engine/shards/slot-map.ts";
import type { SlotRanges } from "../../../src/engine/shards/slots.ts";
import type { RawClient } from "../../server/redis/support/raw-client.ts";
import { startTestServer } from "../../server/redis/support/test-server.ts";

let client: RawClient;
let slots: ShardState;
let changes: ShardChange[];
let refusal: string | null;

beforeEach(async () => {
  slots = new ShardState();
  changes = [];
  refusal = null;
  const test = await startTestServer({
    shards: {
      ...NO_SHARDS,
      slots,
      change: (change, _actor, done) => {
        changes.push(change);
        setImmediate(done, refusal);
      },
    },
  });
  client = await test.connect();
});

function shard(id: number, ranges: SlotRanges): Shard {
  const rest = { members: [], membersIndex: 1, invited: [], isLeaving: false };
  return { id, clusterId: `c${id}`, slots: ranges, ...rest };
}

/** Makes the cluster consist of two shards. Shard 0 owns 1,000 slots more than half, so a rebalance has slots to move. */
function becomeSharded(moves: readonly SlotMove[] = []): void {
  slots.restore({
    id: 0,
    clusterId: "c0",
    map: {
      lineage: "c0",
      revision: 3,
      shards: [shard(0, [[0, 9191]]), shard(1, [[9192, 16_383]])],
      moves,
      nextMoveId: 2,
      plannedSlots: 0,
      isCancelling: false,
      failure: null,
      declaredCount: 2,
      removed: [],
    },
    definitionsRevision: 0,
    owned: [[0, 9191]],
    outgoing: null,
    incoming: null,
    cleanupIndex: 0,
    hiddenKeys: 0,
  });
}

/** Sends a FERRITE.SHARD subcommand and returns the values of its reply, joined by spaces and without the RESP length headers. */
async function ask(...words: string[]): Promise<string> {
  const lines = (await client.ask("FERRITE.SHARD", ...words)).trimEnd().split("\r\n");
  return lines.filter((line) => !/^[*$]\d/.test(line)).join(" ");
}

describe("FERRITE.SHARD", () => {
  it.each([
    [["ADD", "1", "a", "b", "a"], { kind: "add", id: 1, names: ["a", "b"] }],
    [["ADD", "endsentinel", "1", "endsentinel"], { kind: "add", id: 1, names: ["endsentinel"] }],
    [["rebalance"], { kind: "rebalance" }],
    [["REMOVE", "255"], { kind: "remove", id: 255 }],
    [["CANCEL"], { kind: "cancel" }],
  ])(
    "passes %j on as a request to change the shards, and replies with the resulting OK or refusal",
    async (words, change) => {
      expect(await ask(...words)).toBe("+OK");
      refusal = "REFUSED not now";
      expect(await ask(...words)).toBe("-REFUSED not now");
      expect(changes).toEqual([change, change]);
    },
  );

  it.each([
    [["ADD", "256", "a"], "shard ID"],
    [["ADD", "-1", "a"], "shard ID"],
    [["ADD", "1", "a b"], "printable"],
    [["ADD", "1", ...Array.from({ length: SHARD_NAMES_MAX + 1 }, (_, n) => `n${n}`)], "at most"],
    [["REBALANCE", "DRY"], "syntax"],
    [["REMOVE", "1", "DRYRUN", "DRYRUN"], "syntax"],
    [["REMOVE", "0", "DRYRUN"], "first shard"],
    [["REMOVE", "2", "DRYRUN"], "no such shard"],
  ])("refuses bad request %# and changes nothing", async (words, reason) => {
    becomeSharded();
    expect(await ask(...words)).toMatch(new RegExp(`^-.*${reason}`));
    expect(changes).toEqual([]);
  });

  it("returns the planned slot moves for DRYRUN, or an error if slots are already moving or the cluster is not sharded", async () => {
    expect(await ask("REBALANCE", "DRYRUN")).toContain("not sharded");
    becomeSharded();
    expect(await ask("REBALANCE", "DRYRUN")).toBe("id :2 from :0 to :1 slots :8192 :9191");
    expect(await ask("REMOVE", "1", "DRYRUN")).toContain("from :1 to :0 slots :15360 :16383");
    becomeSharded([{ id: 1, from: 0, to: 1, slots: [[5, 5]] }]);
    expect(await ask("REBALANCE", "DRYRUN")).toContain("being moved");
    expect(changes).toEqual([]);
  });

  it("lists the slot map and this node's own slots, or nothing in an unsharded cluster", async () => {
    expect(await ask("LIST")).toBe("$-1");
    expect(await client.ask("FERRITE.STATUS")).not.toContain("shard_id");
    becomeSharded([{ id: 1, from: 0, to: 1, slots: [[5, 5]] }]);
    const list = await ask("LIST");
    expect(list).toContain("shard_id :0 cleaning :0");
    expect(list).toContain("owned_slots :0 :9191 shards id :0 cluster_id c0");
    expect(list).toContain("moves id :1 from :0 to :1 slots :5 :5");
    expect(await client.ask("FERRITE.STATUS")).toContain("shard_id\r\n:0");
  });
});
