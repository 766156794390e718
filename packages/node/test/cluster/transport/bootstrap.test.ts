import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { BootstrapState } from "../../../src/cluster/transport/bootstrap/bootstrap.ts";
import { genesisOf } from "../../../src/cluster/transport/bootstrap/genesis.ts";
import { BootstrapWorld } from "./bootstrap-world.ts";
import type { WorldOptions } from "./bootstrap-world.ts";

const member = (name: string, id: string) => ({ id, name, peerAddress: "", clientAddress: "" });
const a = member("a", "0f8fad5b-d9cb-469f-a165-70867728950e");
const b = member("b", "7c9e6679-7425-40de-944b-e07fc1f90ae7");
const newB = member("b", "9b2c3e1a-1f7d-4c55-8a8e-5d5f0c1b2a3d");
const unformed = { promise: null, genesis: null, members: null };

function stateOfA(expectedNames = ["a", "b"]): BootstrapState {
  return new BootstrapState({ self: a, clusterToken: "t", expectedNames });
}

describe("O06: forming a cluster", () => {
  it("needs no peer if the cluster has one node", () => {
    expect(stateOfA(["a"]).decide()).toEqual({ kind: "form", genesis: genesisOf("t", [a]) });
  });

  it("makes a node wait for all founding members, promise to form the cluster with exactly these members, and wait for the same promise from each", () => {
    const state = stateOfA();
    expect(state.decide()).toEqual({ kind: "wait", missing: ["b"], unpromised: [] });
    expect(state.promise).toBeNull();
    state.observe({ member: b, ...unformed });
    const genesis = genesisOf("t", [a, b]);
    expect(state.decide()).toEqual({ kind: "wait", missing: [], unpromised: ["b"] });
    expect(state.promise).toBe(genesis.clusterId);
    state.observe({
      member: b,
      promise: genesisOf("t", [a, newB]).clusterId,
      genesis: null,
      members: null,
    });
    expect(state.decide()).toEqual({ kind: "wait", missing: [], unpromised: ["b"] });
    state.observe({ member: b, promise: genesis.clusterId, genesis: null, members: null });
    expect(state.decide()).toEqual({ kind: "form", genesis });
  });

  it("is not done by a node that is not a founding member, which promises nothing and asks to join", () => {
    const state = stateOfA(["b", "c"]);
    state.observe({ member: b, ...unformed });
    state.observe({ member: member("c", newB.id), ...unformed });
    expect(state.decide()).toEqual({ kind: "seek" });
    expect(state.promise).toBeNull();
    const genesis = genesisOf("t", [b, member("c", newB.id)]);
    state.observe({ member: b, promise: null, genesis, members: null });
    expect(state.decide()).toMatchObject({ kind: "ask", clusterId: genesis.clusterId });
  });

  it("starts over, and the node withdraws its promise, when a founding member returns with a new node ID", () => {
    const state = stateOfA();
    state.observe({ member: b, ...unformed });
    state.decide();
    state.observe({ member: newB, ...unformed });
    expect(state.decide()).toEqual({ kind: "reset", changedName: "b" });
    state.reset();
    expect(state.promise).toBeNull();
    expect(state.decide()).toEqual({ kind: "wait", missing: ["b"], unpromised: [] });
  });

  it("ends with the node adopting an already formed cluster that lists its node ID, even if the node had promised to form a different cluster", () => {
    const state = stateOfA();
    state.observe({ member: newB, ...unformed });
    state.decide();
    const genesis = genesisOf("t", [a, b]);
    state.observe({ member: b, promise: genesis.clusterId, genesis, members: null });
    expect(state.decide()).toEqual({ kind: "adopt", genesis });
  });

  it("is replaced by a request to join if an existing cluster lists the node's name with another node ID, or does not list the name", () => {
    const withOtherDisk = genesisOf("t", [member("a", newB.id), b]);
    const state = stateOfA();
    state.observe({ member: b, promise: null, genesis: withOtherDisk, members: null });
    expect(state.decide()).toEqual({
      kind: "ask",
      clusterId: withOtherDisk.clusterId,
      registeredId: newB.id,
      members: ["a", "b"],
      heard: ["b"],
    });
    const without = genesisOf("t", [b]);
    state.observe({ member: b, promise: null, genesis: without, members: null });
    expect(state.decide()).toEqual({
      kind: "ask",
      clusterId: without.clusterId,
      registeredId: null,
      members: ["b"],
      heard: ["b"],
    });
  });

  it("reports a conflict, and the node joins neither cluster, if peers report two different clusters", () => {
    const c = member("c", newB.id);
    const state = stateOfA(["a", "b", "c"]);
    const first = genesisOf("t", [a, b, c]);
    const second = genesisOf("u", [a, b, c]);
    state.observe({ member: b, promise: null, genesis: first, members: null });
    state.observe({ member: c, promise: null, genesis: second, members: null });
    expect(state.decide()).toEqual({
      kind: "conflict",
      clusterIds: [first.clusterId, second.clusterId].toSorted(),
    });
  });
});

const STEPS = 1500;
/** The number of random seeds to simulate. Set BOOTSTRAP_SEEDS=10000 for a more thorough search. */
const SEEDS = Number(process.env["BOOTSTRAP_SEEDS"] ?? scaled(1000));

/** Runs one simulation and returns how often each event of interest occurred. */
function run(seed: number, options: WorldOptions): BootstrapWorld["counts"] {
  const world = new BootstrapWorld(seed, options);
  try {
    for (let step = 0; step < STEPS; step++) {
      world.disturb();
      world.expectAtMostOneCluster();
    }
    world.heal();
    world.expectAtMostOneCluster();
    // "byCount" turns on a deliberate bug that may keep the nodes from converging, so convergence is not checked with it.
    if (options.founders !== "byCount") world.expectConverged();
  } catch (cause) {
    throw new Error(`seed ${seed}: ${String(cause)}`, { cause });
  }
  return world.counts;
}

function runAll(options: WorldOptions): Record<string, number> {
  const sums: Record<string, number> = {};
  for (let seed = 1; seed <= SEEDS; seed++) {
    for (const [what, count] of Object.entries(run(seed, options))) {
      sums[what] = (sums[what] ?? 0) + count;
    }
  }
  return sums;
}

describe("O06: in a simulation with random message orders, partitions, crashes and wiped disks,", () => {
  it("a bootstrap with nodes that join late produces exactly one cluster ID, and in the end all nodes are members (O07)", () => {
    const sums = runAll({ wild: false });
    // Each counted event must have occurred often, or the simulation would prove little.
    for (const [what, count] of Object.entries(sums)) {
      expect({ what, often: count > 100 }).toEqual({ what, often: true });
    }
  });

  it("a bootstrap in which any disk may be wiped never leaves two different clusters on the surviving disks", () => {
    const { promoted, ...sums } = runAll({ wild: true });
    expect(promoted).toBeGreaterThan(0);
    for (const [what, count] of Object.entries(sums)) {
      expect({ what, often: count > 20 }).toEqual({ what, often: true });
    }
  });

  it("six nodes that each discover a random half of the nodes form one cluster, whose three founding members are chosen by name", () => {
    const sums = runAll({ wild: false, founders: "byName" });
    for (const [what, count] of Object.entries(sums)) {
      expect({ what, often: count > 100 }).toEqual({ what, often: true });
    }
  });

  /** Forms a cluster, wipes all its founders, and continues with faults. */
  function wipeFounders(seed: number, foundedFile: "obeyed" | "ignored"): void {
    const world = new BootstrapWorld(seed, { wild: true, foundedFile });
    world.heal();
    world.wipeFounders();
    for (let step = 0; step < STEPS; step++) world.disturb();
    world.heal();
    world.expectFoundedOnce();
  }

  it("founders that all lose their disks found no second cluster, unless a deliberate bug ignores their founded-file", () => {
    for (let seed = 1; seed <= 20; seed++) wipeFounders(seed, "obeyed");
    expect(() => wipeFounders(1, "ignored")).toThrow(/clusters were founded/);
  });

  it("the checks detect two clusters if a deliberate bug lets nodes form a cluster with the first peers they find", () => {
    expect(() => {
      for (let seed = 1; seed <= 300; seed++) run(seed, { wild: false, founders: "byCount" });
    }).toThrow(/two clusters/);
  });

  it.each([true, false])(
    "the checks detect two clusters if a deliberate bug lets nodes form a cluster without first promising each other the same members (any disk may be lost: %s)",
    (wild) => {
      expect(() => {
        for (let seed = 1; seed <= 300; seed++) run(seed, { wild, ignorePromises: true });
      }).toThrow(/two clusters/);
    },
  );
});
