/** The nodes of one Raft group, each of which runs either a released version or the current one. */
import { expect } from "vitest";
import {
  FERRITE,
  report,
  until,
  type TestCluster,
  type TestNode,
} from "../../e2e/harness/cluster.ts";
import type { RespValue } from "../../e2e/harness/resp-client.ts";
import { Load } from "../../e2e/load/load.ts";

/** The number of acknowledged writes that every connection must see in each state of the cluster. */
const WRITES = 64;

export type Version = "released" | "today's";

/** Selects the released or the current program at each start of a node, according to `runs`. */
export function programsOf(runs: readonly Version[], released: string): (index: number) => string {
  return (index) => (runs[index] === "released" ? released : FERRITE);
}

/** Runs the steps while the loads write. No write may be refused, lost or left without an outcome. */
export async function underLoad(
  loads: readonly Load[],
  steps: readonly (() => Promise<void>)[],
): Promise<void> {
  for (const load of loads) await load.start();
  for (const load of loads) await load.acknowledged(WRITES);
  for (const step of steps) {
    await step();
    for (const load of loads) load.mark();
    for (const load of loads) await load.acknowledged(WRITES);
  }
  for (const load of loads) await load.stop();
  for (const load of loads) {
    expect(load.count("refused") + load.count("unknown")).toBe(0);
    for (const { index } of load.cluster.nodes) expect(await load.violations(index)).toEqual([]);
  }
}

/**
 * Checks that an upgraded cluster has linearizable reads, whichever release created it. Then it switches to `session` and back under
 * load, once through the last group and once through the first.
 */
export async function switchConsistency(rollouts: readonly Rollout[]): Promise<void> {
  const switchAt =
    ({ cluster }: Rollout, level: string) =>
    async (): Promise<void> => {
      expect(await cluster.call(1, "CONFIG", "SET", "default-read-consistency", level)).toBe("OK");
      for (const rollout of rollouts) await rollout.expectConsistency(level);
    };
  for (const { cluster } of rollouts) {
    for (const { index } of cluster.nodes)
      await until(
        "reads use leases",
        async () => (await cluster.call(index, "FERRITE.CONSISTENCY")) === "lease",
      );
  }
  await underLoad(
    rollouts.map((rollout) => rollout.load()),
    [switchAt(rollouts.at(-1)!, "session"), switchAt(rollouts[0], "lease")],
  );
}

export class Rollout {
  readonly cluster: TestCluster;
  readonly #runs: Version[];
  readonly #keyPrefix: string;
  #loadCount = 0;

  /** `runs` is the array that `programsOf` was given. On a shard, `keyPrefix` is a hash tag that the shard owns. */
  constructor(cluster: TestCluster, runs: Version[], keyPrefix = "") {
    this.cluster = cluster;
    this.#runs = runs;
    this.#keyPrefix = keyPrefix;
  }

  /** A load with keys of its own, by default through all nodes. */
  load(nodes: readonly number[] = this.cluster.nodes.map(({ index }) => index)): Load {
    return new Load(this.cluster, { name: `${this.#keyPrefix}load:${this.#loadCount++}`, nodes });
  }

  /**
   * Replaces the program of one node while clients write through the others. Then that node becomes the leader, and afterwards
   * another node does.
   */
  async exchange(index: number, version: Version, otherLoads: readonly Load[] = []): Promise<void> {
    const { cluster } = this;
    const others = cluster.nodes.map((node) => node.index).filter((other) => other !== index);
    const load = this.load(others);
    const restart = async (): Promise<void> => {
      load.mark();
      expect(await cluster.end(index, "SIGTERM")).toBe(0);
      this.#runs[index] = version;
      cluster.spawn(index);
      await cluster.ready(index);
      await load.acknowledged(WRITES);
      const gapMs = Math.round(load.longestGapMs());
      report(`${this.#runs.join(", ")}: longest pause of a client on another node ${gapMs} ms`);
    };
    await underLoad(
      [load, ...otherLoads],
      [restart, () => this.#lead(index), () => this.#lead(others[0])],
    );
  }

  /** Checks the read consistency of a new connection at every node that runs the current version. */
  async expectConsistency(level: string): Promise<void> {
    for (const { index, name } of this.#upgradedNodes()) {
      expect(await this.cluster.call(index, "FERRITE.CONSISTENCY"), name).toBe(level);
    }
  }

  /** Compares hashes of the members' entire state at the same log position. */
  async expectEqualStates(): Promise<void> {
    await until("all members have reported the same state", async () => {
      const verdict = (await this.cluster.call(
        0,
        "FERRITE.STATE",
        "CHECK",
      )) as readonly RespValue[];
      expect(verdict[1], JSON.stringify(verdict)).not.toBe("different");
      return verdict[1] === "equal";
    });
  }

  /** Writes until a node has a snapshot that covers all earlier writes. */
  async takeSnapshot(index: number): Promise<void> {
    const written = await this.#fact(index, "applied_index");
    await until("a snapshot is taken", async () => {
      await this.cluster.call(index, "SET", `${this.#keyPrefix}busy`, "busy ".repeat(2000));
      return (await this.#fact(index, "snapshot_index")) >= written;
    });
  }

  /** The feature level of each node. */
  levels(): Promise<number[]> {
    return Promise.all(this.cluster.nodes.map(({ index }) => this.#fact(index, "feature_level")));
  }

  #upgradedNodes(): readonly TestNode[] {
    return this.cluster.nodes.filter(({ index }) => this.#runs[index] === "today's");
  }

  async #fact(index: number, name: string): Promise<number> {
    return Number((await this.cluster.status(index)).get(name));
  }

  async #lead(index: number): Promise<void> {
    const { name } = this.cluster.nodes[index];
    await until(`${name} leads`, async () => {
      await this.cluster.call(index, "FERRITE.LEADER", "TRANSFER", name);
      return (await this.cluster.status(index)).get("role") === "leader";
    });
  }
}
