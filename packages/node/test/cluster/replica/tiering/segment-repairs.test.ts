import { describe, expect, it, vi } from "vitest";
import {
  LOST_VALUE_WAIT_MS,
  LOST_VALUE_WAIT_MS_MAX,
  LostValues,
} from "../../../../src/cluster/replica/safe-mode/lost-values.ts";
import { SkipVotes } from "../../../../src/cluster/replica/safe-mode/skip-votes.ts";
import { FETCH_RETRY_MS } from "../../../../src/cluster/replica/tiering/segment-fetcher.ts";
import {
  RETRIED_BYTES_PER_MS,
  SCANNED_BYTES_MAX,
} from "../../../../src/cluster/replica/tiering/segment-repairs.ts";
import { LOST_KEYS_NAMED_MAX } from "../../../../src/cluster/replica/tiering/tiering-facts.ts";
import { ColdMachine } from "../../../engine/state-machine/cold-machine.ts";
import { removeText, setText } from "../../../../../storage/test/keyspace/keyspace-model.ts";
import { TestTier } from "./test-tier.ts";

/** A node without peers. Each list of lengths becomes one segment, and the keys are k0, k1 and so on. */
function withSegments(...segments: readonly (readonly number[])[]) {
  const test: TestTier = new TestTier(() => node.machine);
  const node: ColdMachine = new ColdMachine(test.tier);
  const { keyspace } = node.machine;
  const { tier, store } = test;
  vi.spyOn(tier, "peers").mockReturnValue([]);
  let count = 0;
  for (const lengths of segments) {
    const sizeBytes = lengths.reduce((sum, length) => sum + length, 0);
    for (const length of lengths)
      keyspace.cold.spill(setText(keyspace, `k${count++}`, "v".repeat(length)), sizeBytes);
  }
  store.finish();
  const pass = (milliseconds: number): void => {
    test.pass(milliseconds);
    store.finish();
    tier.repairs.work();
    store.finish();
  };
  return { tier, store, keyspace, pass };
}

describe("the repair of a segment without an intact copy", () => {
  it("counts all lost values, lists LOST_KEYS_NAMED_MAX of their keys, and forgets a deleted key", () => {
    const lengths = Array.from({ length: LOST_KEYS_NAMED_MAX + 2 }, () => 300);
    const { tier, store, keyspace, pass } = withSegments(lengths);
    store.files.get(1)!.bytes.fill(0, 300);
    tier.verify(tier.segments()[0]);
    pass(0);
    const { count, keys } = tier.repairs.lost();
    expect([count, keys.length]).toEqual([LOST_KEYS_NAMED_MAX + 1, LOST_KEYS_NAMED_MAX]);
    expect(keys.map(({ key }) => String(key))).not.toContain("k0");
    removeText(keyspace, String(keys[0].key));
    expect(tier.repairs.lost().count).toBe(LOST_KEYS_NAMED_MAX);
  });

  it("gives a backup the file's bytes unchanged if only unused bytes are corrupt", () => {
    const { tier, store, keyspace, pass } = withSegments([300, 300]);
    const { segment, bytes } = store.files.get(1)!;
    bytes[0] ^= 1;
    removeText(keyspace, "k0");
    const done = vi.fn<(error: Error | null, bytes: Buffer) => void>();
    tier.readSegment(segment, done);
    pass(0);
    expect(done.mock.calls).toEqual([[null, bytes]]);
    expect([tier.files.has(segment), tier.repairs.isGood(segment, bytes)]).toEqual([true, true]);
  });

  it("does not overwrite a file whose reads fail with an I/O error", () => {
    const { tier, store, pass } = withSegments([300, 300]);
    const intact = Buffer.from(store.files.get(1)!.bytes);
    const failing = vi.spyOn(store, "read").mockImplementation((_range, done) => {
      store.pending.push(() => done(Object.assign(new Error("EIO"), { code: "EIO" }), Buffer.of()));
    });
    tier.verify(tier.segments()[0]);
    pass(0);
    expect([tier.repairs.lost().count, store.files.get(1)!.bytes]).toEqual([2, intact]);
    failing.mockRestore();
    pass(2 * FETCH_RETRY_MS);
    expect([tier.repairs.lost().count, tier.files.corruptIds.size]).toEqual([0, 0]);
  });

  it("is repeated no faster than RETRIED_BYTES_PER_MS", () => {
    const { tier, store, pass } = withSegments([1000 * RETRIED_BYTES_PER_MS]);
    store.files.clear();
    const fetches = vi.spyOn(tier.fetcher, "fetch");
    pass(0);
    fetches.mockClear();
    pass(FETCH_RETRY_MS + 750);
    expect(fetches).not.toHaveBeenCalled();
    pass(500);
    expect(fetches).toHaveBeenCalled();
  });

  it("looks for lost values in at most SCANNED_BYTES_MAX of segments per scan", () => {
    const half = SCANNED_BYTES_MAX / 2;
    const { tier, store, pass } = withSegments([half], [half], [300]);
    store.files.clear();
    pass(0);
    expect(tier.repairs.lost().count).toBe(2);
    pass(0);
    expect(tier.repairs.lost().count).toBe(3);
  });
});

describe("a command whose value is lost", () => {
  const place = { index: 7, command: 2 };

  /** `judge` takes the current time and, if the other member replies, the state that this member reports. */
  function setUp(recoveredIndex: number) {
    let nowMs = 0;
    const ports = { nodeId: "a", save: () => true, send: () => undefined };
    const votes = new SkipVotes([], { ...ports, progress: () => "pending" });
    const lost = new LostValues(votes, "a", () => nowMs);
    lost.recoveredIndex = recoveredIndex;
    const members = ["a", "b"];
    const judge = (atMs: number, state?: "pending" | "applied"): string => {
      nowMs = atMs;
      const message = { kind: "skipState", index: 7, command: 0, members } as const;
      if (state !== undefined) lost.receive("b", { ...message, state, wantsReply: false });
      return `${lost.judge(place, members)} ${votes.stateOf(place)}`;
    };
    judge(0);
    return judge;
  }

  it("gets this node's vote to be skipped after LOST_VALUE_WAIT_MS", () => {
    const judge = setUp(6);
    expect(judge(LOST_VALUE_WAIT_MS - 1, "pending")).toBe("waiting pending");
    expect(judge(LOST_VALUE_WAIT_MS, "pending")).toBe("waiting voted");
  });

  it("keeps waiting if a member's last reply is outdated, and stops the node if that member has applied the command", () => {
    const judge = setUp(6);
    judge(1, "pending");
    expect(judge(LOST_VALUE_WAIT_MS_MAX)).toBe("waiting pending");
    expect(judge(LOST_VALUE_WAIT_MS_MAX, "applied")).toBe("behind pending");
  });

  it("stops the node after LOST_VALUE_WAIT_MS_MAX if an earlier process may have applied it", () => {
    const judge = setUp(7);
    expect(judge(LOST_VALUE_WAIT_MS_MAX - 1, "pending")).toBe("waiting pending");
    expect(judge(LOST_VALUE_WAIT_MS_MAX, "pending")).toBe("unreplayable pending");
  });
});
