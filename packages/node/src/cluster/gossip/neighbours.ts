/**
 * Whom a member is connected with. All stand in a ring by their ids, and each knows those 1, 2, 4, 8 … places away on both
 * sides: everybody in a cluster of up to five, 12 of 100, and any other over a few steps. All members come to the same pairs
 * without a word. Pure.
 */
import type { NodeId } from "@ferrite/raft";
import type { GossipIntroduction } from "../../engine/membership/membership-ports.ts";
import type { Neighbour } from "./network.ts";

export interface Speaker extends GossipIntroduction {
  readonly id: NodeId;
}

export function neighboursOf(selfId: NodeId, others: readonly Speaker[]): readonly Neighbour[] {
  const ring = others.toSorted((one, other) => (one.id < other.id ? -1 : 1));
  const size = ring.length + 1;
  // Where this node stands: who follows it is at this place of the others.
  const place = ring.filter(({ id }) => id < selfId).length;
  const found = new Map<string, Neighbour>();
  for (let distance = 1; distance <= size / 2; distance *= 2) {
    for (const steps of [distance, size - distance]) {
      const { id, key, address } = ring[(place + steps - 1) % ring.length];
      found.set(key, { key, address, isDialed: selfId < id });
    }
  }
  return [...found.values()];
}
