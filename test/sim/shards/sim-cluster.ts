/** Starts a simulated sharded cluster, and checks its state once nothing moves. */
import { hasSlot, isRepairing, slotOf, type SlotMap } from "@ferrite/node/simulation";
import { Violation } from "../invariants/observer.ts";
import { MoveWorkload } from "./move-workload.ts";
import { SimShards, type ShardTiering, type SimGroup } from "./sim-shards.ts";

export const DEFAULT_USER = { userId: 0, aclRevision: 0 };

export function startCluster(
  seed: number,
  shardCount = 3,
  options: SimShards["options"] = {},
  tiering?: ShardTiering,
): SimShards {
  const shards = new SimShards(seed, shardCount, tiering);
  shards.options = options;
  shards.onService = (node, service) => MoveWorkload.serveSearches(node, service);
  for (const node of shards.nodes) node.start();
  shards.until(
    "the first division of the slots",
    () => firstMap(shards)?.declaredCount === shardCount && isLeaderIdle(shards),
  );
  return shards;
}

export function firstMap({ groups }: SimShards): SlotMap | undefined {
  return groups[0].leader.replica?.machine.shards.record?.map;
}

/** Whether every node serves, has the final map, owns the slots that the map assigns and has no hidden keys. */
export function isLeaderIdle(shards: SimShards): boolean {
  const map = firstMap(shards);
  if (map?.moves.length !== 0 || isRepairing(map)) return false;
  return shards.nodes.every(({ replica }) => {
    const record = replica?.machine.shards.record;
    if (record?.map.revision !== map.revision || replica!.machine.shards.hasHiddenKeys)
      return false;
    return (
      replica!.access.credentialsRefusal() === null &&
      String(record.owned) === String(map.shards[record.id].slots)
    );
  });
}

export function checkStates(shards: SimShards): void {
  const isCaughtUp = ({ nodes, appliedIndex }: SimGroup): boolean =>
    nodes.every(
      ({ replica }) =>
        replica?.machine.appliedIndex === appliedIndex && !replica.machine.isWithinEntry,
    );
  shards.until(
    "the end of replication",
    () => isLeaderIdle(shards) && shards.groups.every(isCaughtUp),
  );
  for (const { id, nodes, owned } of shards.groups) {
    if (new Set(nodes.map(({ replica }) => replica!.machine.stateHash())).size > 1) {
      throw new Violation("states", `the nodes of shard ${id} differ`);
    }
    const { keyspace, timeMs } = nodes[0].replica!.machine;
    keyspace.forEach(timeMs, (ref) => {
      const start = keyspace.keyStart(ref);
      if (hasSlot(owned, slotOf(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref))))
        return;
      throw new Violation("one owner", `shard ${id} keeps a key of another shard's slot`);
    });
  }
}
