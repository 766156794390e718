import { describe, expect, it } from "vitest";
import type { RaftCoreApi, RaftStatus } from "@ferrite/raft";
import { CopyCounts } from "../../../src/cluster/replica/writes/copy-counts.ts";
import type { PeerPayload } from "../../../src/cluster/replica/transport.ts";

/** A follower in a cluster of three with the leader "l". Only the parts that CopyCounts uses are faked. */
function follower(): {
  readonly counts: CopyCounts;
  readonly sent: PeerPayload[];
  readonly time: { nowMs: number };
} {
  const time = { nowMs: 0 };
  const sent: PeerPayload[] = [];
  const status: Partial<RaftStatus> = {
    role: "follower",
    commitIndex: 7,
    configuration: { voters: ["a", "b", "l"], votersOutgoing: [], learners: [], learnersNext: [] },
  };
  const core: Pick<RaftCoreApi, "role" | "leader" | "status"> = {
    role: () => "follower",
    leader: () => "l",
    status: () => status as RaftStatus,
  };
  const counts = new CopyCounts({
    core: core as RaftCoreApi,
    monotonicMs: () => time.nowMs,
    send: (_to, payload) => sent.push(payload),
    plan: () => undefined,
    firstRequestId: 1,
  });
  return { counts, sent, time };
}

describe("WAIT on a leader", () => {
  it("triggers immediate replication to lagging followers, but only if too few replicas have the write", () => {
    let expedited = 0;
    const progress = new Map([
      ["a", { matchIndex: 7 }],
      ["b", { matchIndex: 5 }],
    ]) as unknown as RaftStatus["progress"];
    const status: Partial<RaftStatus> = { id: "l", role: "leader", durableIndex: 7, progress };
    const core: Pick<RaftCoreApi, "role" | "status" | "pushCommit"> = {
      pushCommit: () => void expedited++,
      role: () => "leader",
      status: () => status as RaftStatus,
    };
    const counts = new CopyCounts({
      core: core as RaftCoreApi,
      monotonicMs: () => 0,
      send: () => undefined,
      plan: () => undefined,
      firstRequestId: 1,
    });
    const replies: number[] = [];
    counts.wait({ index: 7, wanted: 1, timeoutMs: 0 }, (count) => replies.push(count));
    expect([replies, expedited]).toEqual([[1], 0]);
    counts.wait({ index: 7, wanted: 2, timeoutMs: 0 }, (count) => replies.push(count));
    expect([replies, expedited]).toEqual([[1], 1]);
    counts.answer("a", { kind: "copiesQuery", requestId: 1, index: 7, wanted: 2, timeoutMs: 9 });
    expect(expedited).toBe(2);
  });
});

describe("WAIT on a follower", () => {
  it("queries the leader with half of its timeout, and replies with the highest known replica count when the timeout expires", () => {
    const { counts, sent, time } = follower();
    const replies: number[] = [];
    counts.wait({ index: 7, wanted: 5, timeoutMs: 200 }, (count) => replies.push(count));
    expect(sent).toEqual([
      { kind: "copiesQuery", requestId: 1, index: 7, wanted: 5, timeoutMs: 100 },
    ]);
    time.nowMs = 101;
    counts.answered({ kind: "copiesAnswer", requestId: 1, count: 2 });
    expect(sent).toHaveLength(2);
    time.nowMs = 200;
    counts.check();
    expect(replies).toEqual([2]);
  });

  it("replies at once when the leader reports enough replicas", () => {
    const { counts } = follower();
    const replies: number[] = [];
    counts.wait({ index: 7, wanted: 2, timeoutMs: 0 }, (count) => replies.push(count));
    counts.answered({ kind: "copiesAnswer", requestId: 1, count: 2 });
    expect(replies).toEqual([2]);
  });

  it("replies without waiting for the leader's response if the commit index proves that enough replicas have the write", () => {
    const { counts } = follower();
    const replies: number[] = [];
    counts.wait({ index: 7, wanted: 1, timeoutMs: 0 }, (count) => replies.push(count));
    counts.check();
    expect(replies).toEqual([1]);
  });

  it("repeats its query after a leader change", () => {
    const { counts, sent } = follower();
    counts.wait({ index: 9, wanted: 2, timeoutMs: 0 }, () => undefined);
    counts.leaderChanged();
    expect(sent).toHaveLength(2);
  });
});
