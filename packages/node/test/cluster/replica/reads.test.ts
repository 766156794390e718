import { describe, expect, it } from "vitest";
import { CopiesWaiters } from "../../../src/cluster/replica/writes/copy-counts.ts";
import { LinearizableReads } from "../../../src/cluster/replica/reads/reads.ts";

function harness(): {
  reads: LinearizableReads;
  requested: number[];
  results: (string | null)[];
  ask: (nowMs?: number) => void;
  pump: (nowMs?: number) => void;
} {
  const reads = new LinearizableReads({ timeoutMs: 1000, askAgainAfterMs: 100, firstRequestId: 1 });
  const requested: number[] = [];
  const results: (string | null)[] = [];
  return {
    reads,
    requested,
    results,
    ask: (nowMs = 0) => reads.add((error) => results.push(error), nowMs),
    pump: (nowMs = 0) => reads.pump((requestId) => requested.push(requestId), nowMs),
  };
}

describe("linearizable reads", () => {
  it("share one ReadIndex request if they arrive together", () => {
    const { ask, pump, requested, reads, results } = harness();
    ask();
    ask();
    pump();
    pump();
    expect(requested).toEqual([1]);
    reads.confirmed({ requestId: 1, index: 5 });
    reads.serve(5);
    expect(results).toEqual([null, null]);
  });

  it("ignore a confirmation that an earlier process of this node requested", () => {
    const results: (string | null)[] = [];
    const reads = new LinearizableReads({
      timeoutMs: 1000,
      askAgainAfterMs: 100,
      firstRequestId: 700,
    });
    reads.add((error) => results.push(error), 0);
    reads.pump((requestId) => expect(requestId).toBe(700), 0);
    reads.confirmed({ requestId: 1, index: 5 });
    reads.serve(5);
    expect(results).toEqual([]);
  });

  it("mark the node's state as fresh, unless the confirmation was requested before a clock jump", () => {
    const { ask, pump, reads } = harness();
    const confirm = (requestId: number): void => {
      reads.confirmed({ requestId, index: 5 });
      reads.serve(5);
    };
    ask();
    pump(10);
    confirm(1);
    expect(reads.freshAsOfMs).toBe(10);
    ask();
    pump(20);
    reads.distrustClock(30);
    confirm(2);
    expect(reads.freshAsOfMs).toBe(-Infinity);
    ask();
    pump(40);
    confirm(3);
    expect(reads.freshAsOfMs).toBe(40);
  });

  it("are served only when the state machine has reached their read index (R21)", () => {
    const { ask, pump, reads, results } = harness();
    ask();
    pump();
    reads.confirmed({ requestId: 1, index: 5 });
    reads.serve(4);
    expect(results).toEqual([]);
    reads.serve(5);
    expect(results).toEqual([null]);
  });

  it("are not served on a confirmation that belongs to another request (R29)", () => {
    const { ask, pump, reads, results } = harness();
    ask();
    pump();
    reads.confirmed({ requestId: 99, index: 1 });
    reads.serve(1000);
    expect(results).toEqual([]);
  });

  it("are retried without a client error when the leader is lost (R54)", () => {
    const { ask, pump, reads, results, requested } = harness();
    ask();
    pump();
    reads.failed(1);
    pump();
    expect(requested).toEqual([1, 2]);
    reads.confirmed({ requestId: 2, index: 1 });
    reads.serve(1);
    expect(results).toEqual([null]);
  });

  it("are retried when no response arrives", () => {
    const { ask, pump, reads, requested } = harness();
    ask();
    pump();
    reads.tick(100);
    pump(100);
    expect(requested).toEqual([1, 2]);
  });

  it("fail with CLUSTERDOWN if they are not confirmed within the timeout, which counts from their arrival", () => {
    const { ask, pump, reads, results } = harness();
    ask(0);
    pump(0);
    reads.tick(500);
    pump(500);
    reads.tick(1000);
    expect(results).toEqual([expect.stringMatching(/^CLUSTERDOWN .*1000 ms/)]);
  });
});

describe("the WAIT command", () => {
  it("replies at once when enough replicas have the write", () => {
    const waiters = new CopiesWaiters();
    const counts: number[] = [];
    waiters.add({ index: 7, wanted: 1, deadlineMs: Infinity, done: (count) => counts.push(count) });
    waiters.check(() => 2, 0);
    expect(counts).toEqual([2]);
    expect(waiters.isEmpty).toBe(true);
  });

  it("replies with the current count at the timeout, and not before", () => {
    const waiters = new CopiesWaiters();
    const counts: number[] = [];
    waiters.add({ index: 7, wanted: 2, deadlineMs: 100, done: (count) => counts.push(count) });
    waiters.check(() => 1, 99);
    expect(counts).toEqual([]);
    waiters.check(() => 1, 100);
    expect(counts).toEqual([1]);
  });

  it("does not reply to a cancelled wait", () => {
    const waiters = new CopiesWaiters();
    const giveUp = waiters.add({
      index: 7,
      wanted: 2,
      deadlineMs: 100,
      done: () => expect.fail("gave up"),
    });
    giveUp();
    waiters.check(() => 5, 1000);
  });
});
