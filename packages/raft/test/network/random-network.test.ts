import { describe, expect, test } from "vitest";
import { scaled } from "../../../../test/depth.ts";
import { InvariantError } from "../../src/index.ts";
import { breakCommitRule } from "../../src/testing.ts";
import type { DriverBug } from "../harness/test-node.ts";
import { InvariantBroken } from "./observer.ts";
import type { NetworkSetup, Outcome } from "./network-setup.ts";
import { RandomNetwork } from "./random-network.ts";

/** The number of runs for each kind of network. Set `RAFT_SEEDS=5000` for a deeper search. */
const SEEDS = Number(process.env["RAFT_SEEDS"] ?? scaled(150));

/** Runs with faults, then without. Safety is checked at every step, and all members must end with the same state. */
function run(setup: NetworkSetup): Outcome {
  const network = new RandomNetwork(setup);
  network.runFaults(setup.steps);
  network.heal();
  let accepted = false;
  for (let attempt = 0; attempt < 40 && !accepted; attempt += 1) {
    network.runCalm(10);
    accepted = network.proposeAtLeader();
  }
  expect(accepted, "a leader accepts a proposal after healing").toBe(true);
  network.runCalm(120);
  const leader = network.leader();
  const readsBefore = network.readsConfirmed;
  network.members().forEach((node) => network.readAt(node));
  network.runCalm(4);
  expect(network.readsConfirmed - readsBefore, "every member can read").toBe(
    network.members().length,
  );
  for (const node of network.members()) {
    expect(node.appliedIndex, `${node.id} has applied all`).toBe(leader?.core.lastIndex());
    expect(node.state, `${node.id} has the leader's state`).toBe(leader?.state);
  }
  return {
    commitIndex: leader?.core.commitIndex() ?? 0,
    term: leader?.core.term() ?? 0,
    readsConfirmed: network.readsConfirmed,
    snapshotsInstalled: network.snapshotsInstalled,
    logsDamaged: network.logsDamaged,
    leasesSeen: network.leasesSeen,
  };
}

function runSeeds(setup: Omit<NetworkSetup, "seed">, seeds: number): Outcome {
  const total = {
    commitIndex: 0,
    term: 0,
    readsConfirmed: 0,
    snapshotsInstalled: 0,
    logsDamaged: 0,
    leasesSeen: 0,
  };
  for (let seed = 1; seed <= seeds; seed += 1) {
    try {
      const outcome = run({ ...setup, seed });
      total.commitIndex += outcome.commitIndex;
      total.term += outcome.term;
      total.readsConfirmed += outcome.readsConfirmed;
      total.snapshotsInstalled += outcome.snapshotsInstalled;
      total.logsDamaged += outcome.logsDamaged;
      total.leasesSeen += outcome.leasesSeen;
    } catch (error) {
      throw new Error(`seed ${seed} of ${JSON.stringify(setup)}`, { cause: error });
    }
  }
  return total;
}

/**
 * Runs seeds until one fails, and returns what caught the failure. Only a broken invariant, of the test or of the core, counts as
 * detecting a planted bug.
 */
function firstFailure(setup: Omit<NetworkSetup, "seed">, seeds: number): string {
  try {
    runSeeds(setup, seeds);
  } catch (error) {
    const cause: unknown = error instanceof Error ? error.cause : error;
    return cause instanceof InvariantBroken || cause instanceof InvariantError
      ? "an invariant"
      : String(cause);
  }
  return "nothing";
}

describe("the simulation of a cluster on a network with random faults", () => {
  test.each([
    { nodes: 3, steps: 3000 },
    { nodes: 5, steps: 5000 },
  ])(
    "keeps the five safety properties of the Raft paper's figure 3, and converges, with $nodes nodes",
    (setup) => {
      const total = runSeeds(setup, SEEDS);
      // Guards against vacuous runs: they must include elections, commits, reads and snapshots.
      expect(total.term).toBeGreaterThan(SEEDS);
      expect(total.commitIndex).toBeGreaterThan(10 * SEEDS);
      expect(total.readsConfirmed).toBeGreaterThan(SEEDS);
      expect(total.snapshotsInstalled).toBeGreaterThan(0);
    },
  );

  test("passes the regression seed in which an idle leader deferred its ticks although it lacked a majority of a new configuration", () => {
    expect(() => run({ seed: 218, nodes: 5, steps: 5000, membershipChanges: true })).not.toThrow();
  });

  test("keeps the invariants during membership changes by joint consensus", () => {
    const total = runSeeds({ nodes: 5, steps: 5000, membershipChanges: true }, SEEDS);
    expect(total.commitIndex).toBeGreaterThan(10 * SEEDS);
  });

  test.each([
    { nodes: 3, steps: 3000 },
    { nodes: 5, steps: 5000 },
  ])(
    "keeps the invariants while log tails are corrupted on a minority of $nodes nodes (R42, R58)",
    (setup) => {
      const total = runSeeds({ ...setup, damage: true }, SEEDS);
      expect(total.logsDamaged).toBeGreaterThan(2 * SEEDS);
      expect(total.commitIndex).toBeGreaterThan(10 * SEEDS);
    },
  );

  test.each([
    { nodes: 3, steps: 3000 },
    { nodes: 5, steps: 5000, membershipChanges: true },
    { nodes: 5, steps: 5000, storm: true },
  ])("gives a lease only to a node that knows every committed entry: %o", (setup) => {
    const total = runSeeds({ ...setup, leases: true }, SEEDS);
    expect(total.leasesSeen).toBeGreaterThan(10 * SEEDS);
  });

  test("catches a driver that forgets, at a restart, where a corrupt log used to end (R58)", () => {
    const setup = { nodes: 3, steps: 3000, damage: true, storm: true } as const;
    expect(firstFailure({ ...setup, driverBug: "forgetFloorAtRestart" }, 500)).toBe("an invariant");
  });

  test.each<DriverBug>(["forgetVoteAtRestart", "acknowledgeBeforePersist", "loseLogTailAtRestart"])(
    "catches a driver with the bug %s",
    (driverBug) => {
      expect(firstFailure({ nodes: 3, steps: 3000, driverBug, storm: true }, 1500)).toBe(
        "an invariant",
      );
    },
  );

  test("catches a core that commits entries of earlier terms by counting replicas (figure 8 of the Raft paper)", () => {
    const restoreCommitRule = breakCommitRule();
    try {
      expect(firstFailure({ nodes: 3, steps: 3000, storm: true }, 500)).toBe("an invariant");
    } finally {
      restoreCommitRule();
    }
  });

  test("replays a seed exactly", () => {
    const setup = { nodes: 5, steps: 1500, seed: 77, membershipChanges: true };
    expect(run(setup)).toEqual(run(setup));
  });
});
