/** An idle leader sends as few heartbeats as the election timeout allows, and returns to the normal rate when it has work. */
import { describe, expect, test } from "vitest";
import { Bench, heartbeatResponse } from "./harness/bench.ts";

const ELECTION_TICKS = 50;
const HEARTBEAT_TICKS = 5;
const IDLE_HEARTBEAT_TICKS = 12;

/** Returns a leader whose followers have its first entry and know that it is committed. */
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
      const responseKind = kind === "voteRequest" ? "voteResponse" : "preVoteResponse";
      bench.step({ kind: responseKind, from, to: "a", term, granted: true });
    }
  }
  bench.acknowledge("b").acknowledge("c");
  bench.core.pushCommit();
  return bench.drain().forget();
}

/** Ticks until the next heartbeat, to which the given peers respond. Returns the number of ticks. */
function nextHeartbeat(bench: Bench, ...responding: readonly string[]): number {
  for (let ticks = 1; ticks <= ELECTION_TICKS; ticks += 1) {
    const isDue = bench.core.ticksUntilDue() === 1;
    bench.tick();
    if (bench.take("heartbeat").length > 0) {
      expect(isDue, "ticksUntilDue announced the heartbeat").toBe(true);
      for (const from of responding) {
        bench.step(heartbeatResponse({ from, to: "a", term: bench.core.term() }));
      }
      return ticks;
    }
  }
  throw new Error("no heartbeat came within an election timeout");
}

describe("an idle leader", () => {
  test("sends heartbeats less often", () => {
    const bench = leader();
    nextHeartbeat(bench, "b", "c");
    expect(nextHeartbeat(bench, "b", "c")).toBe(IDLE_HEARTBEAT_TICKS);
    expect(nextHeartbeat(bench, "b", "c")).toBe(IDLE_HEARTBEAT_TICKS);
  });

  test("uses the normal interval until every follower responds again", () => {
    const bench = leader();
    nextHeartbeat(bench, "b", "c");
    nextHeartbeat(bench, "b");
    nextHeartbeat(bench, "b");
    expect(nextHeartbeat(bench, "b")).toBe(HEARTBEAT_TICKS);
    expect(nextHeartbeat(bench, "b", "c")).toBe(HEARTBEAT_TICKS);
    expect(nextHeartbeat(bench, "b", "c")).toBe(IDLE_HEARTBEAT_TICKS);
  });

  test("uses the normal heartbeat interval while a follower lacks an entry or lease reads are in use", () => {
    const bench = leader();
    nextHeartbeat(bench, "b", "c");
    bench.propose().acknowledge("b");
    expect(nextHeartbeat(bench, "b", "c")).toBe(HEARTBEAT_TICKS);
    bench.acknowledge("c").core.pushCommit();
    bench.drain();
    expect(nextHeartbeat(bench, "b", "c")).toBe(IDLE_HEARTBEAT_TICKS);
    bench.core.wantLease();
    expect(nextHeartbeat(bench, "b", "c")).toBe(HEARTBEAT_TICKS);
  });

  test("sends at least four heartbeats per election timeout", () => {
    const bench = leader({ electionTimeoutTicks: 35 });
    nextHeartbeat(bench, "b", "c");
    expect(nextHeartbeat(bench, "b", "c")).toBe(8);
    const short = leader({ electionTimeoutTicks: 20 });
    nextHeartbeat(short, "b", "c");
    expect(nextHeartbeat(short, "b", "c")).toBe(HEARTBEAT_TICKS);
  });
});

test("ticks that a busy leader missed make its next heartbeat due, but do not count towards any timeout", () => {
  const bench = leader();
  nextHeartbeat(bench, "b", "c");
  bench.core.missTicks(10 * ELECTION_TICKS);
  expect(nextHeartbeat(bench, "b", "c")).toBe(1);
  expect(bench.core.role()).toBe("leader");
  expect(nextHeartbeat(bench, "b", "c")).toBe(IDLE_HEARTBEAT_TICKS);
});
