/** Detects when the slots of a local cluster have been divided among its shards. */
import type { NodeHandle } from "@ferrite/node";
import { parseHostPort } from "@ferrite/node/config";
import { formatSlots } from "@ferrite/node/slots";

/** The wait fails when the slot map has not changed for this long. */
export const BALANCE_STALL_MS_MAX = 600_000;

const POLL_INTERVAL_MS = 25;

export interface ShardBalance {
  /** The highest value of the `shards` setting for which slots were divided or are being divided. */
  readonly declaredCount: number;
  readonly revision: number;
  /** No move is planned, and the node's copy of the map has its shard's slots and its own current address. */
  readonly isSettled: boolean;
  /** Why the latest plan stopped early, or null. */
  readonly failure: string | null;
}

/** Null while the node is in no sharded cluster. */
export function shardBalanceOf(node: NodeHandle): ShardBalance | null {
  const record = node.shardRecord();
  if (record === null) return null;
  const { declaredCount, revision, moves, shards, failure } = record.map;
  const own = shards.find(({ id }) => id === record.id);
  // After a restart on other ports, the map would redirect clients to the previous ones.
  const listedAddress = own?.members.find(({ id }) => id === node.nodeId)?.peerAddress;
  const isSettled =
    moves.length === 0 &&
    formatSlots(own?.slots ?? []) === formatSlots(record.owned) &&
    (listedAddress === undefined || portOf(listedAddress) === portOf(node.addresses.peer));
  return { declaredCount, revision, isSettled, failure };
}

function portOf(address: string | null): number | undefined {
  return parseHostPort(address ?? "")?.port;
}

/**
 * Waits until all nodes have the same settled map for `count` shards, and resolves with it. Resolves with null if `look` returns
 * null, or if the map stalls.
 */
export async function untilBalanced(
  count: number,
  look: () => Promise<readonly (ShardBalance | null)[] | null>,
): Promise<ShardBalance | null> {
  let progress = { revision: 0, atMs: performance.now() };
  while (performance.now() - progress.atMs < BALANCE_STALL_MS_MAX) {
    const all = await look();
    if (all === null) return null;
    const revision = Math.max(...all.map((each) => each?.revision ?? 0));
    const isDone = all.every(
      (each) => each?.revision === revision && each.isSettled && each.declaredCount >= count,
    );
    if (isDone) return all[0];
    if (revision > progress.revision) progress = { revision, atMs: performance.now() };
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
  return null;
}
