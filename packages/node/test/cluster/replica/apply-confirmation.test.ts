import type { PeerProgress, RaftCoreApi } from "@ferrite/raft";
import { beforeEach, describe, expect, it } from "vitest";
import { AppliedReports } from "../../../src/cluster/replica/users/users-access.ts";
import { SettleWaiters } from "../../../src/cluster/replica/users/settle-waiters.ts";
import { Settlements, SETTLEMENTS_MAX } from "../../../src/cluster/replica/users/settlements.ts";
import type { PeerPayload } from "../../../src/cluster/replica/transport.ts";

let nowMs: number;
let role: string;
let appliedIndex: number;
let active: Map<string, boolean>;
let sent: [to: string, payload: PeerPayload][];
let answered: string[];
let confirmations: ((errorText: string | null) => void)[];
let pushes: number;
let settlements: Settlements;

function progressOf(isActive: boolean): PeerProgress {
  return {
    matchIndex: 0,
    nextIndex: 1,
    state: "replicate",
    active: isActive,
    inflightMessages: 0,
    inflightBytes: 0,
    learner: false,
  };
}

const core = {
  role: () => role,
  pushCommit: () => void pushes++,
  status: () => ({
    role,
    progress: new Map([...active].map(([id, isActive]) => [id, progressOf(isActive)] as const)),
  }),
} as unknown as RaftCoreApi;

function asked(): string[] {
  return sent.map(([to, payload]) =>
    payload.kind === "appliedQuery" ? `${to} ${payload.index}` : payload.kind,
  );
}

beforeEach(() => {
  nowMs = 0;
  role = "leader";
  appliedIndex = 100;
  active = new Map([
    ["b", true],
    ["c", true],
  ]);
  sent = [];
  answered = [];
  confirmations = [];
  pushes = 0;
  settlements = new Settlements(
    {
      core,
      monotonicMs: () => nowMs,
      appliedIndex: () => appliedIndex,
      confirmRead: (done) => void confirmations.push(done),
      send: (to, payload) => void sent.push([to, payload]),
    },
    (to, requestId) => void answered.push(`${to} ${requestId}`),
  );
});

/** Delivers a node's request to confirm that all members have applied an index, and lets the leader process it. */
function add(from: string, query: { readonly requestId: number; readonly index: number }): void {
  settlements.add(from, query);
  settlements.work();
}

/** Delivers a member's report of its applied index, and lets the leader process it. */
function applied(from: string, index: number): void {
  settlements.applied(from, index);
  settlements.work();
}

describe("the leader's confirmation that all members have applied a change", () => {
  it("is sent without a leadership check once every member has reported that it applied the change (S09)", () => {
    add("a", { requestId: 1, index: 7 });
    expect([asked(), pushes]).toEqual([["b 7", "c 7"], 1]);
    applied("b", 7);
    expect(answered).toEqual([]);
    applied("c", 9);
    expect(answered).toEqual(["a 1"]);
    expect(confirmations).toHaveLength(0);
  });

  it("does not wait for the requesting node, which has applied the change itself", () => {
    add("b", { requestId: 1, index: 7 });
    expect(asked()).toEqual(["c 7"]);
    applied("c", 7);
    expect(answered).toEqual(["b 1"]);
  });

  it("waits until the leader itself has applied the change", () => {
    appliedIndex = 6;
    add("b", { requestId: 1, index: 7 });
    applied("c", 7);
    expect(answered).toEqual([]);
    appliedIndex = 7;
    settlements.work();
    expect(answered).toEqual(["b 1"]);
  });

  it("does not wait for an inactive member once a quorum has confirmed the leadership", () => {
    active.set("c", false);
    add("a", { requestId: 1, index: 7 });
    expect(confirmations).toHaveLength(0);
    applied("b", 7);
    expect([answered, confirmations.length]).toEqual([[], 1]);
    confirmations[0](null);
    expect(answered).toEqual(["a 1"]);
  });

  it("is not sent if the leadership check fails or the leader steps down, even if all other members are inactive", () => {
    active = new Map([
      ["b", false],
      ["c", false],
    ]);
    add("a", { requestId: 1, index: 7 });
    confirmations.shift()!("CLUSTERDOWN nobody");
    expect(answered).toEqual([]);
    settlements.work();
    role = "follower";
    confirmations.shift()!(null);
    expect(answered).toEqual([]);
  });

  it("waits again for a member that becomes active during the leadership check", () => {
    active.set("c", false);
    add("a", { requestId: 1, index: 7 });
    applied("b", 7);
    active.set("c", true);
    confirmations.shift()!(null);
    expect(answered).toEqual([]);
    applied("c", 7);
    expect(answered).toEqual(["a 1"]);
  });

  it("sends each member one query at a time for its applied index, and repeats a query that gets no response", () => {
    add("a", { requestId: 1, index: 7 });
    add("a", { requestId: 2, index: 9 });
    settlements.work();
    expect(asked()).toEqual(["b 7", "c 7"]);
    nowMs += 200;
    settlements.work();
    expect(asked()).toEqual(["b 7", "c 7", "b 7", "c 7"]);
    applied("b", 8);
    expect(asked().slice(4)).toEqual(["b 9"]);
  });

  it("is abandoned when the leader changes, and is never sent by a follower", () => {
    add("a", { requestId: 1, index: 7 });
    settlements.leaderChanged();
    applied("b", 7);
    applied("c", 7);
    role = "follower";
    add("b", { requestId: 2, index: 7 });
    expect(answered).toEqual([]);
  });

  it("is not sent for requests that exceed the limit on pending requests or have waited for too long", () => {
    for (let requestId = 0; requestId <= SETTLEMENTS_MAX; requestId++) {
      settlements.add("b", { requestId, index: 7 });
    }
    applied("c", 7);
    expect(answered).toHaveLength(SETTLEMENTS_MAX);
    add("b", { requestId: 1, index: 8 });
    nowMs += 60_000;
    settlements.work();
    applied("c", 8);
    expect(answered).toHaveLength(SETTLEMENTS_MAX);
  });
});

describe("a member that is asked whether it has applied a log index", () => {
  it("responds once to each requester, as soon as it has applied the requested index", () => {
    const reported: string[] = [];
    const reports = new AppliedReports((to, index) => void reported.push(`${to} ${index}`));
    reports.asked("a", 7);
    reports.asked("b", 5);
    reports.check(4);
    expect(reported).toEqual([]);
    reports.check(6);
    expect(reported).toEqual(["b 6"]);
    reports.check(8);
    reports.check(9);
    expect(reported).toEqual(["b 6", "a 8"]);
  });
});

describe("a node that waits for all members to apply a change", () => {
  let leader: string | null;
  let queries: string[];
  let ends: string[];
  let waiters: SettleWaiters;

  function add(index: number, deadlineMs = 10_000): void {
    waiters.add({
      index,
      deadlineMs,
      done: () => void ends.push(`done ${index}`),
      stopped: () => void ends.push(`stopped ${index}`),
    });
  }

  beforeEach(() => {
    leader = "b";
    queries = [];
    ends = [];
    waiters = new SettleWaiters(
      {
        monotonicMs: () => nowMs,
        leader: () => leader,
        ask: (to, { requestId, index }) => void queries.push(`${to} ${requestId} ${index}`),
      },
      50,
    );
  });

  it("repeats its query until the leader responds, and queries a new leader at once", () => {
    add(7);
    nowMs = 199;
    waiters.tick();
    expect(queries).toEqual(["b 50 7"]);
    nowMs = 200;
    waiters.tick();
    leader = "c";
    waiters.leaderChanged();
    expect(queries).toEqual(["b 50 7", "b 50 7", "c 50 7"]);
    waiters.answered(50);
    waiters.answered(50);
    waiters.answered(99);
    expect(ends).toEqual(["done 7"]);
  });

  it("sends its query as soon as there is a leader", () => {
    leader = null;
    add(7);
    expect(queries).toEqual([]);
    leader = "c";
    waiters.tick();
    expect(queries).toEqual(["c 50 7"]);
  });

  it("stops waiting at the deadline, even without a response from the leader", () => {
    add(7, 300);
    nowMs = 300;
    waiters.tick();
    expect(ends).toEqual(["done 7"]);
  });

  it("ends the wait as stopped, not as done, if the node shuts down first", () => {
    add(7);
    waiters.stop();
    waiters.tick();
    expect(ends).toEqual(["stopped 7"]);
  });
});
