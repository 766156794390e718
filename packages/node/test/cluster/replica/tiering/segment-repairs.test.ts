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

/**
 * Creates a node without peers, so that no other copy is available for repairs. Each list of value lengths becomes one segment
 * file, and the keys are k0, k1 and so on.
 */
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

describe("the repair of a corrupt segment file of which no peer has a copy", () => {
  it("counts all lost values, lists at most LOST_KEYS_NAMED_MAX of their keys, and stops counting a value once its key is deleted", () => {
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

  it("passes the file to a backup unchanged if the corruption affects only a deleted value", () => {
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

  it("is retried after a pause that grows with the file's size (limit: RETRIED_BYTES_PER_MS)", () => {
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

  it("searches at most SCANNED_BYTES_MAX of segment files for lost values in each pass", () => {
    const half = SCANNED_BYTES_MAX / 2;
    const { tier, store, pass } = withSegments([half], [half], [300]);
    store.files.clear();
    pass(0);
    expect(tier.repairs.lost().count).toBe(2);
    pass(0);
    expect(tier.repairs.lost().count).toBe(3);
  });
});

describe("a logged command that needs a value which was lost from disk", () => {
  const place = { index: 7, command: 2 };

  /**
   * Returns `judge`, which sets the time, optionally delivers the state that the other member reports for the command, and returns
   * this node's verdict and the state of its vote.
   */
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

  it("makes this node vote to skip it after LOST_VALUE_WAIT_MS", () => {
    const judge = setUp(6);
    expect(judge(LOST_VALUE_WAIT_MS - 1, "pending")).toBe("waiting pending");
    expect(judge(LOST_VALUE_WAIT_MS, "pending")).toBe("waiting voted");
  });

  it("keeps waiting while another member's last reply is outdated, and marks this node as behind once that member reports having applied the command", () => {
    const judge = setUp(6);
    judge(1, "pending");
    expect(judge(LOST_VALUE_WAIT_MS_MAX)).toBe("waiting pending");
    expect(judge(LOST_VALUE_WAIT_MS_MAX, "applied")).toBe("behind pending");
  });

  it("is judged impossible to replay after LOST_VALUE_WAIT_MS_MAX if this node may have applied it before its restart", () => {
    const judge = setUp(7);
    expect(judge(LOST_VALUE_WAIT_MS_MAX - 1, "pending")).toBe("waiting pending");
    expect(judge(LOST_VALUE_WAIT_MS_MAX, "pending")).toBe("unreplayable pending");
  });
});
