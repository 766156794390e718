import { slotOf } from "@ferrite/node/simulation";
import { expect, it, vi } from "vitest";
import { ClusterClient } from "./cluster-client.ts";
import { checkStates, DEFAULT_USER, isLeaderIdle, startCluster } from "./sim-cluster.ts";

const SLOT = slotOf(Buffer.from("{b}"));
const MOVED_KEYS = 300;

/** Moves one slot, and returns how many times the source shard's leader read the name of a stored key. */
function keysRead(otherKeys: number): number {
  const shards = startCluster(1);
  const client = new ClusterClient(shards);
  const store = (tag: string, count: number): unknown =>
    client.ask("MSET", ...Array.from({ length: count }, (_, n) => [`${tag}${n}`, ""]).flat());
  store("{b}", MOVED_KEYS);
  store("{f}", otherKeys);
  const { leader } = shards.groups[0];
  const reads = vi.spyOn(leader.replica!.machine.keyspace, "keyLength");
  const change = { kind: "move", slots: [[SLOT, SLOT]], to: 1 } as const;
  shards.services.get(leader)!.change(change, DEFAULT_USER, () => undefined);
  const target = shards.groups[1].leader.replica!.machine;
  shards.until("the move", () => target.keyspace.size === MOVED_KEYS && isLeaderIdle(shards));
  const count = reads.mock.calls.length;
  checkStates(shards);
  return count;
}

it.each([10, 20_000])(
  "a slot move reads only the keys of its slot, with %i other keys on the shard",
  (otherKeys) => {
    // Each key is read twice: once to copy it, and once to delete it.
    expect(keysRead(otherKeys)).toBe(2 * MOVED_KEYS);
  },
);
