import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  queryAllShards,
  QUERY_RETRY_MS,
  type QueryOutcome,
} from "../../../src/cluster/shards/all-shards-query.ts";
import { NO_SHARDS, type CallOutcome } from "../../../src/cluster/shards/shards-view.ts";
import type { ShardRecord } from "../../../src/engine/shards/shard-state.ts";
import type { SlotRanges } from "../../../src/engine/shards/slots.ts";

const LOW: SlotRanges = [[0, 8191]];
const HIGH: SlotRanges = [[8192, 16_383]];
const DOWN: CallOutcome = { ok: false, errorText: "CLUSTERDOWN no link", isSent: false };

function part(owned: SlotRanges, body: unknown = null): CallOutcome {
  return { ok: true, body: { owned, body } };
}

/** Runs one query. `replies[id]` lists what shard `id` replies to successive calls, and the last reply is repeated. */
function query(replies: CallOutcome[][], map: { slots?: SlotRanges[]; moves?: object[] } = {}) {
  const shards = (map.slots ?? [LOW, HIGH]).map((slots, id) => ({ id, slots, clusterId: "c" }));
  const record = { map: { shards, moves: map.moves ?? [] } } as unknown as ShardRecord;
  const asked: number[] = [];
  const outcomes: QueryOutcome[] = [];
  queryAllShards(
    {
      shards: {
        slots: { record } as typeof NO_SHARDS.slots,
        calls: {
          ...NO_SHARDS.calls,
          call: (id, _call, done) => {
            asked.push(id);
            setTimeout(done, 1, replies[id].length > 1 ? replies[id].shift()! : replies[id][0]);
          },
        },
      },
      after: (delayMs, run) => {
        const timer = setTimeout(run, delayMs);
        return () => clearTimeout(timer);
      },
    },
    { kind: "test", body: null, timeoutMs: 100 },
    (outcome) => outcomes.push(outcome),
  );
  expect(outcomes).toEqual([]);
  const startMs = Date.now();
  vi.runAllTimers();
  expect(outcomes).toHaveLength(1);
  return { outcome: outcomes[0], asked, tookMs: Date.now() - startMs };
}

describe("a query to all shards", () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it("returns the shards' partial results once they cover all slots, and leaves no timer behind", () => {
    const { outcome, tookMs } = query([[part(LOW, "a")], [part(HIGH, "b")]]);
    expect(outcome).toEqual({
      ok: true,
      parts: [
        { shardId: 0, owned: LOW, body: "a" },
        { shardId: 1, owned: HIGH, body: "b" },
      ],
    });
    expect(tookMs).toBe(1);
  });

  it.each<[string, SlotRanges]>([
    ["no owner", [[8193, 16_383]]],
    ["two owners", [[8191, 16_383]]],
    ["two owners while another slot has none", [[8191, 16_382]]],
  ])("asks all shards again if a slot has %s", (_, owned) => {
    const { outcome, asked } = query([
      [part(LOW, "old"), part(LOW, "new")],
      [part(owned), part(HIGH)],
    ]);
    expect(asked).toEqual([0, 1, 0, 1]);
    expect(outcome).toMatchObject({ ok: true, parts: [{ body: "new" }, { owned: HIGH }] });
  });

  it("fails at its timeout if the partial results never cover all slots", () => {
    const { outcome, tookMs } = query([[part(LOW)], [part([])]]);
    expect(outcome).toEqual({ ok: false, errorText: expect.stringMatching(/^CLUSTERDOWN .*move/) });
    expect(tookMs).toBeGreaterThanOrEqual(QUERY_RETRY_MS);
  });

  it("asks only the unavailable shard again", () => {
    const { outcome, asked } = query([[part(LOW)], [DOWN, DOWN, part(HIGH)]]);
    expect([outcome.ok, asked]).toEqual([true, [0, 1, 1, 1]]);
  });

  it.each([DOWN, { ok: true, body: null } as const])(
    "names the shard that returned no result",
    (bad) => {
      expect(query([[part(LOW)], [bad]]).outcome).toEqual({
        ok: false,
        errorText: expect.stringMatching(/^CLUSTERDOWN shard 1 is unavailable/),
      });
    },
  );

  it("fails with a shard's NOPERM error, without asking that shard again", () => {
    const { outcome, asked } = query([[{ ...DOWN, errorText: "NOPERM no" }], [part(HIGH)]]);
    expect([outcome, asked]).toEqual([{ ok: false, errorText: "NOPERM no" }, [0, 1]]);
  });

  it("does not need a reply from a shard that has no slots in the slot map, unless an ongoing move has already given it slots", () => {
    const slots = [LOW, HIGH, []];
    const moves = [{ to: 2 }];
    expect(query([[part(LOW)], [part(HIGH)], [DOWN]], { slots }).asked).toEqual([0, 1]);
    expect(query([[part(LOW)], [part(HIGH)], [DOWN]], { slots, moves }).outcome.ok).toBe(true);
    expect(query([[part(LOW)], [part([])], [part(HIGH)]], { slots, moves }).outcome.ok).toBe(true);
    expect(query([[part(LOW)], [part([])], [DOWN]], { slots, moves }).outcome.ok).toBe(false);
  });
});
