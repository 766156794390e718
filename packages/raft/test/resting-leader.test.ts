/** Heartbeats of an idle cluster: as few as an election timeout bears, and no fewer when there is something to tell. */
import { describe, expect, test } from "vitest";
import { Bench, heartbeatAnswer } from "./harness/bench.ts";

const ELECTION_TICKS = 50;
const HEARTBEAT_TICKS = 5;
const REST_TICKS = 12;

/** Everybody has its first entry and has been told that it is committed. */
function leader(limits: { electionTimeoutTicks?: number } = {}): Bench {
  const bench = new Bench({
    id: "a",
    leases: true,
    limits: {
      electionTimeoutTicks: ELECTION_TICKS,
      heartbeatIntervalTicks: HEARTBEAT_TICKS,
      ...limits,
    },
  });
  while (bench.core.role() === "follower") bench.tick();
  for (const kind of ["preVoteRequest", "voteRequest"] as const) {
    for (const { to: from, term } of bench.take(kind)) {
      const answer = kind === "voteRequest" ? "voteResponse" : "preVoteResponse";
      bench.step({ kind: answer, from, to: "a", term, granted: true });
    }
  }
  bench.acknowledge("b").acknowledge("c");
  bench.core.pushCommit();
  return bench.drain().forget();
}

/** Ticks until it asks again; these answer. */
function nextHeartbeat(bench: Bench, ...answering: readonly string[]): number {
  for (let ticks = 1; ticks <= ELECTION_TICKS; ticks += 1) {
    const isDue = bench.core.ticksUntilDue() === 1;
    bench.tick();
    if (bench.take("heartbeat").length > 0) {
      expect(isDue, "the driver was told").toBe(true);
      for (const from of answering) {
        bench.step(heartbeatAnswer({ from, to: "a", term: bench.core.term() }));
      }
      return ticks;
    }
  }
  throw new Error("no heartbeat came within an election timeout");
}

describe("a leader with nothing to tell", () => {
  test("asks less often", () => {
    const bench = leader();
    nextHeartbeat(bench, "b", "c");
    expect(nextHeartbeat(bench, "b", "c")).toBe(REST_TICKS);
    expect(nextHeartbeat(bench, "b", "c")).toBe(REST_TICKS);
  });

  test("asks as often as ever when somebody has not answered, until it does", () => {
    const bench = leader();
    nextHeartbeat(bench, "b", "c");
    nextHeartbeat(bench, "b");
    nextHeartbeat(bench, "b");
    expect(nextHeartbeat(bench, "b")).toBe(HEARTBEAT_TICKS);
    expect(nextHeartbeat(bench, "b", "c")).toBe(HEARTBEAT_TICKS);
    expect(nextHeartbeat(bench, "b", "c")).toBe(REST_TICKS);
  });

  test("asks as often as ever while somebody lacks an entry, or wants a lease", () => {
    const bench = leader();
    nextHeartbeat(bench, "b", "c");
    bench.propose().acknowledge("b");
    expect(nextHeartbeat(bench, "b", "c")).toBe(HEARTBEAT_TICKS);
    bench.acknowledge("c").core.pushCommit();
    bench.drain();
    expect(nextHeartbeat(bench, "b", "c")).toBe(REST_TICKS);
    bench.core.wantLease();
    expect(nextHeartbeat(bench, "b", "c")).toBe(HEARTBEAT_TICKS);
  });

  test("asks four times within an election timeout at least", () => {
    const bench = leader({ electionTimeoutTicks: 35 });
    nextHeartbeat(bench, "b", "c");
    expect(nextHeartbeat(bench, "b", "c")).toBe(8);
    const short = leader({ electionTimeoutTicks: 20 });
    nextHeartbeat(short, "b", "c");
    expect(nextHeartbeat(short, "b", "c")).toBe(HEARTBEAT_TICKS);
  });
});

test("ticks that a busy driver has missed count for the heartbeat, and for no timeout", () => {
  const bench = leader();
  nextHeartbeat(bench, "b", "c");
  bench.core.missTicks(10 * ELECTION_TICKS);
  expect(nextHeartbeat(bench, "b", "c")).toBe(1);
  expect(bench.core.role()).toBe("leader");
  expect(nextHeartbeat(bench, "b", "c")).toBe(REST_TICKS);
});
