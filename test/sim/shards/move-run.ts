/** One simulation of a sharded cluster: slots move under load, a fault strikes at one step, and the move must still end correctly. */
import { commonSlots, countSlots, hasSlot, slotOf } from "@ferrite/node/simulation";
import { Violation } from "../invariants/observer.ts";
import type { SimNode } from "../world/sim-node.ts";
import { CHUNK_BYTES } from "./large-values.ts";
import { faultOfSeed, isQuorumLoss, type MoveFault } from "./move-faults.ts";
import { MoveWorkload } from "./move-workload.ts";
import { runRecovery } from "./recovery-run.ts";
import { runRevocation } from "./revocation-run.ts";
import { checkStates, DEFAULT_USER, firstMap, isLeaderIdle, startCluster } from "./sim-cluster.ts";
import { STALENESS_MS, type SimGroup, type SimShards } from "./sim-shards.ts";

/** The source's clock is this far ahead, which is within the limit that a move accepts. */
const SOURCE_AHEAD_MS = 700;
const LATE_MS = 2500;

/** Returns the problems found. */
export function simulateMove(seed: number): readonly string[] {
  const planned = faultOfSeed(seed);
  return problemsOf(() => {
    if (isQuorumLoss(planned)) runRecovery(seed, planned);
    else runMove(startCluster(seed, 3, { chunkBytes: CHUNK_BYTES }), planned);
  });
}

/** `stored` is called once the workload has written its data, before the move. @throws Violation */
export function runMove(
  shards: SimShards,
  planned: MoveFault,
  stored?: (source: SimGroup) => void,
): void {
  const { prng, groups } = shards;
  const source = prng.pick(groups);
  const target = prng.pick(groups.filter((group) => group !== source));
  for (const node of source.nodes) node.clock.jump(SOURCE_AHEAD_MS);
  const tags = Array.from({ length: 100 }, (_, index) => `t${index}`);
  const workload = new MoveWorkload(
    shards,
    tags.filter((tag) => hasSlot(source.owned, slotOf(Buffer.from(tag)))).slice(0, 2),
  );
  workload.store();
  stored?.(source);
  let state = "waiting";
  let givenAtMs = 0;
  shards.onStep = (step, moment) => {
    if (step === "give" && moment === "logged") givenAtMs = shards.scheduler.nowMs;
    if (step === "own" && moment === "applied") workload.slotsWereGiven(givenAtMs);
    if (state !== "waiting" || step !== planned.step || moment !== planned.moment) return;
    state = "struck";
    shards.scheduler.after(0, () => {
      const heal = strike(shards, planned.fault, source, target);
      shards.scheduler.after(prng.pick([50, 700, 1500, STALENESS_MS + 500]), () => {
        heal();
        state = "healed";
      });
    });
  };
  workload.start();
  // The operator asks again if the request was lost or the move has failed.
  let askedAtMs = -Infinity;
  shards.until("the move", () => {
    const isMoved =
      countSlots(commonSlots(target.owned, workload.slots)) === countSlots(workload.slots);
    const map = firstMap(shards);
    if (!isMoved && map?.moves.length === 0 && shards.scheduler.nowMs - askedAtMs > 500) {
      askedAtMs = shards.scheduler.nowMs;
      const change = { kind: "move", slots: workload.slots, to: target.id } as const;
      shards.services.get(prng.pick(shards.nodes))!.change(change, DEFAULT_USER, () => undefined);
    }
    return isMoved && state === "healed" && isLeaderIdle(shards);
  });
  shards.run(planned.fault === "a batch arrives late" ? LATE_MS : 50);
  workload.finish();
  checkStates(shards);
}

/** Simulates the deletion of a user while shards are partitioned (see revocation-run.ts). */
export function simulateRevocation(seed: number): readonly string[] {
  return problemsOf(() => runRevocation(seed));
}

export function problemsOf(run: () => void): readonly string[] {
  try {
    run();
    return [];
  } catch (error) {
    return [error instanceof Violation ? error.message : `${(error as Error).stack}`];
  }
}

/** Returns the function that ends the fault. */
function strike(
  shards: SimShards,
  fault: MoveFault["fault"],
  source: SimGroup,
  target: SimGroup,
): () => void {
  const { links } = shards;
  const crash = (nodes: readonly SimNode[]): (() => void) => {
    for (const node of nodes) node.kill();
    return () => nodes.forEach((node) => node.start());
  };
  /** The partitioned leader still reaches the other shards, so it can act as a deposed leader. */
  const partition = ({ leader, nodes, network }: SimGroup): (() => void) => {
    const others = nodes.filter((node) => node !== leader).map(({ member }) => member.id);
    for (const other of others) {
      network.cut(leader.member.id, other);
      network.cut(other, leader.member.id);
    }
    return () => {
      network.heal();
      for (const other of others) network.reset(leader.member.id, other);
    };
  };
  /** Tampers with the next batch that has keys. */
  const tamper = (change: (keys: Uint8Array) => number): (() => void) => {
    links.tamper = ({ body }) => {
      const { keys } = (body ?? {}) as { keys?: unknown };
      if (!(keys instanceof Uint8Array) || keys.length === 0) return 0;
      links.tamper = () => 0;
      return change(keys);
    };
    return () => undefined;
  };
  switch (fault) {
    case "source leader crashes":
      return crash([source.leader]);
    case "target leader crashes":
      return crash([target.leader]);
    case "first leader crashes":
      return crash([shards.groups[0].leader]);
    case "source loses power":
      return crash(source.nodes);
    case "target loses power":
      return crash(target.nodes);
    case "source leader is partitioned":
      return partition(source);
    case "target leader is partitioned":
      return partition(target);
    case "source leader is paused": {
      const { leader } = source;
      leader.pause();
      return () => leader.resume();
    }
    case "shards are partitioned": {
      const cutOff = `s${shards.prng.pick([source, target]).id}`;
      links.isCut = (from, to) => from.startsWith(cutOff) !== to.startsWith(cutOff);
      return () => void (links.isCut = () => false);
    }
    case "links are slow": {
      const { latencyMs } = links;
      links.latencyMs = { low: 100, high: 300 };
      return () => void (links.latencyMs = latencyMs);
    }
    case "a batch arrives late":
      return tamper(() => {
        // The leader that sent the batch is deposed meanwhile.
        shards.scheduler.after(0, () => shards.scheduler.after(LATE_MS / 2, partition(source)));
        return LATE_MS;
      });
    default:
      // The first record gets a type that does not exist, so the target cannot store the batch.
      return tamper((keys) => {
        keys[16] = 200;
        return 0;
      });
  }
}
