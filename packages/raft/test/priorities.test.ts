/**
 * Tests election priorities. They decide which node campaigns first and which node receives a leadership transfer, but any voter
 * may still become leader.
 */
import { describe, expect, test } from "vitest";
import { enterJoint, encodeConfiguration, EntryKind } from "../src/index.ts";
import { Bench, heartbeat, heartbeatResponse } from "./harness/bench.ts";
import { ELECTION_TICKS, HEARTBEAT_TICKS, simpleConfiguration } from "./harness/options.ts";

function prioritiesOf(given: Readonly<Record<string, number>>): ReadonlyMap<string, number> {
  return new Map(Object.entries(given));
}

/** Returns the number of ticks until the node campaigns without any input. */
function ticksToCampaign(node: Bench): number {
  for (let tick = 1; tick < 20 * ELECTION_TICKS; tick += 1) {
    node.tick();
    if (node.core.role() === "preCandidate") {
      return tick;
    }
  }
  throw new Error("never");
}

function extraDelay(priorities: Readonly<Record<string, number>>): number {
  const usual = ticksToCampaign(new Bench({ id: "a" }));
  const node = new Bench({ id: "a" });
  node.core.setPriorities(prioritiesOf(priorities));
  return ticksToCampaign(node) - usual;
}

describe("the delay that a low election priority adds to a campaign", () => {
  test.each([
    { priorities: {}, waits: 0 },
    { priorities: { a: 50 }, waits: 0 },
    { priorities: { a: 60, b: 50, c: 50 }, waits: 0 },
    { priorities: { a: 40 }, waits: 6 },
    { priorities: { a: 40, b: 30 }, waits: 3 },
    { priorities: { a: 0 }, waits: 6 + 2 * ELECTION_TICKS },
    { priorities: { a: 0, b: 0, c: 0 }, waits: 0 },
    { priorities: { a: 40, b: 40, c: 40, stranger: 90 }, waits: 0 },
  ])("with the priorities $priorities is $waits ticks for node a", ({ priorities, waits }) => {
    expect(extraDelay(priorities)).toBe(waits);
  });

  test("is short after the link to the leader breaks, so that failover stays fast", () => {
    const failoverTicks = (priority: number): number => {
      const node = new Bench({ id: "a", limits: { electionTimeoutTicks: 50 } });
      node.step(heartbeat({ from: "b", to: "a", term: 1 }));
      node.core.setPriorities(prioritiesOf({ a: priority }));
      node.core.peerUnreachable("b");
      return ticksToCampaign(node);
    };
    expect(failoverTicks(50)).toBeLessThanOrEqual(4);
    expect(failoverTicks(40)).toBe(failoverTicks(50) + 2 * 4);
    expect(failoverTicks(0)).toBe(failoverTicks(40) + 25);
  });

  test("does not keep a node from voting for a candidate with a lower priority", () => {
    const node = new Bench({ id: "a" });
    node.core.setPriorities(prioritiesOf({ a: 90, b: 0, c: 0 }));
    node.step({
      kind: "voteRequest",
      from: "b",
      to: "a",
      term: 1,
      lastIndex: 0,
      lastTerm: 0,
      transfer: false,
    });
    expect(node.take("voteResponse")).toMatchObject([{ granted: true }]);
  });
});

describe("a leader that takes election priorities into account", () => {
  const WAIT = 10 * ELECTION_TICKS;

  function leader(priorities: Readonly<Record<string, number>>): Bench {
    const bench = new Bench({ id: "a" });
    bench.core.setPriorities(prioritiesOf(priorities));
    return bench.makeLeader().acknowledge("b").acknowledge("c").forget();
  }

  /** Ticks while both followers respond to heartbeats. */
  function run(bench: Bench, ticks: number): void {
    for (let tick = 0; tick < ticks; tick += 1) {
      bench.tick();
      for (const from of ["b", "c"]) {
        bench.step(heartbeatResponse({ from, to: "a", term: 1 }));
      }
    }
  }

  test("transfers leadership to a caught-up voter with a higher priority after a delay", () => {
    const bench = leader({ c: 80, b: 70 });
    run(bench, WAIT - 1);
    expect(bench.take("timeoutNow")).toEqual([]);
    run(bench, 1);
    expect(bench.take("timeoutNow")[0]).toMatchObject({ to: "c" });
  });

  test.each([{}, { a: 50, b: 50 }, { a: 60, b: 55 }, { x: 99 }])(
    "keeps its leadership if no voter has a higher priority: %o",
    (priorities) => {
      const bench = leader(priorities);
      run(bench, 5 * WAIT);
      expect(bench.take("timeoutNow")).toEqual([]);
    },
  );

  test("does not transfer to a voter that lacks committed entries or does not respond", () => {
    const bench = leader({ c: 80 });
    bench.propose().acknowledge("b");
    for (let tick = 0; tick < 2 * WAIT; tick += 1) {
      run(bench, 1);
      // The transfer must not even start, because it would block writes although it cannot succeed.
      expect(bench.core.status().transferTarget).toBeNull();
    }
    const withSilentTarget = leader({ c: 80 });
    for (let tick = 0; tick < 2 * WAIT; tick += 1) {
      withSilentTarget.tick().step(heartbeatResponse({ from: "b", to: "a", term: 1 }));
    }
    expect(withSilentTarget.take("timeoutNow")).toEqual([]);
    expect(withSilentTarget.core.role()).toBe("leader");
  });

  test("does not transfer during a configuration change", () => {
    const bench = leader({ c: 80 });
    const target = simpleConfiguration(["a", "b", "c", "d", "e"]);
    const joint = enterJoint(bench.core.status().configuration, target);
    bench.core.propose(encodeConfiguration(joint), EntryKind.Configuration);
    bench.drain();
    run(bench, 2 * WAIT);
    expect(bench.take("timeoutNow")).toEqual([]);
  });

  test("retries a failed transfer with exponential backoff, and accepts proposals in between", () => {
    const bench = leader({ c: 80 });
    const attempts: number[] = [];
    let underWay = false;
    for (let tick = 0; tick < 20 * WAIT; tick += 1) {
      run(bench, 1);
      const now = bench.core.status().transferTarget !== null;
      if (now && !underWay) {
        attempts.push(tick);
      }
      underWay = now;
    }
    const waits = attempts.slice(1).map((at, position) => at - (attempts[position] ?? 0));
    expect(waits.slice(0, 3)).toEqual([2 * WAIT, 4 * WAIT, 8 * WAIT]);
    expect(bench.core.status().transferTarget).toBeNull();
    bench.propose();
  });

  test("reacts to changed priorities without a new election", () => {
    const bench = leader({});
    run(bench, WAIT / 2);
    bench.core.setPriorities(prioritiesOf({ b: 51 }));
    run(bench, WAIT);
    expect(bench.take("timeoutNow")[0]).toMatchObject({ to: "b" });
  });
});

describe("a leadership transfer without a target", () => {
  test("chooses the highest priority among equally caught-up voters", () => {
    const bench = new Bench({ id: "a", voters: ["a", "b", "c", "d"] }).makeLeader();
    bench.core.setPriorities(prioritiesOf({ b: 0, c: 60, d: 70 }));
    bench.acknowledge("b").acknowledge("c").acknowledge("d");
    bench.core.transferLeadership();
    expect(bench.core.status().transferTarget).toBe("d");
  });

  test("avoids a voter of priority 0 despite its longer log, if another voter has all committed entries", () => {
    const bench = new Bench({ id: "a", voters: ["a", "b", "c", "d", "e"] }).makeLeader();
    bench.core.setPriorities(prioritiesOf({ b: 0 }));
    bench.acknowledge("b").acknowledge("c").propose().acknowledge("b", 2);
    expect(bench.core.commitIndex()).toBe(1);
    bench.core.transferLeadership();
    expect(bench.core.status().transferTarget).toBe("c");
  });

  test("prefers a longer log to a higher priority", () => {
    const bench = new Bench({ id: "a" }).makeLeader();
    bench.core.setPriorities(prioritiesOf({ b: 60, c: 70 }));
    bench.acknowledge("b").acknowledge("c").propose().acknowledge("b", 2);
    bench.core.transferLeadership();
    expect(bench.core.status().transferTarget).toBe("b");
  });

  test("chooses a voter of priority 0 if no other voter has all committed entries", () => {
    const bench = new Bench({ id: "a" }).makeLeader();
    bench.core.setPriorities(prioritiesOf({ b: 0 }));
    bench.acknowledge("b").acknowledge("c").propose().acknowledge("b", 2);
    bench.core.transferLeadership();
    expect(bench.core.status().transferTarget).toBe("b");
  });

  test("can be cancelled, after which proposals are accepted immediately", () => {
    const bench = new Bench({ id: "a" }).makeLeader().acknowledge("b").propose();
    bench.core.transferLeadership("b");
    expect(bench.core.cancelTransfer()).toBe(true);
    bench.propose();
    expect(bench.core.cancelTransfer()).toBe(false);
    bench.tick(HEARTBEAT_TICKS);
    expect(bench.take("timeoutNow")).toEqual([]);
  });
});
