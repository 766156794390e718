/**
 * Takes a node out of service: it reports not ready, transfers leadership and pauses writes before its removal. It also
 * waits until elements that BLPOP and similar commands popped for disconnected clients are pushed back.
 */
import type { NodeId } from "@ferrite/raft";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";
import { departing } from "../../../engine/membership/member.ts";
import type { AgreedMembers } from "../../../engine/membership/membership-service.ts";

/** Caps the wait for a leadership transfer, whatever the election timeout is. */
const HANDOVER_TIMEOUT_MS_MAX = 8_000;
/** Caps the wait for popped elements to return to their lists and sorted sets. */
export const GIVE_BACK_TIMEOUT_MS = 2_000;
const POLL_INTERVAL_MS = 5;

export class Draining {
  isDraining = false;
  /** Set if an operator has drained the node. It is then not ready and avoids leadership, until this is undone or it restarts. */
  isDrained = false;

  begin(): void {
    this.isDraining = true;
  }

  /** Returns false if the node is already shutting down. */
  drain(isDrained: boolean): boolean {
    if (this.isDraining) return false;
    this.isDrained = isDrained;
    return true;
  }

  /** Resolves when another node is the leader, or after two election timeouts, but at most 8 s. */
  async handOver(replica: Replica, config: Pick<NodeConfig, "electionTimeoutMs">): Promise<void> {
    if (replica.role() !== "leader" || !replica.handOver()) return;
    const timeoutMs = Math.min(2 * config.electionTimeoutMs, HANDOVER_TIMEOUT_MS_MAX);
    const deadlineMs = performance.now() + timeoutMs;
    const stillHere = (): boolean => {
      const leader = replica.core.leader();
      return leader === null || leader === replica.nodeId;
    };
    while (stillHere() && performance.now() < deadlineMs) {
      await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
      // Retry, because the core abandons a transfer after one election timeout. The call has no effect during a
      // transfer.
      if (replica.role() === "leader") replica.handOver();
    }
  }
}

/** Call after the clients have disconnected. Returns false if some elements popped for them may not have been returned. */
export async function waitForReturnedElements(
  replica: Pick<Replica, "mayOweElements"> & {
    readonly service: Pick<Replica["service"], "writeRefusal">;
  },
): Promise<boolean> {
  const deadlineMs = performance.now() + GIVE_BACK_TIMEOUT_MS;
  while (replica.mayOweElements) {
    if (replica.service.writeRefusal() !== null || performance.now() >= deadlineMs) return false;
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
  return true;
}

/** A node that has not been removed after this time accepts writes again. */
export const DEPARTURE_PAUSE_MS = 5_000;

export interface DepartingNode {
  readonly nodeId: NodeId;
  readonly members: Pick<AgreedMembers, "table" | "onChanged">;
  readonly service: { readonly isCaughtUp: boolean };
}

/**
 * A node that is being removed would never learn the outcome of its last writes. So it holds new writes until it closes
 * their connections, and clients can retry them on another node without duplicates.
 */
export function pauseAtDeparture(
  node: DepartingNode,
  pause: { holdWrites(isHolding: boolean): void },
): void {
  let timer: NodeJS.Timeout | null = null;
  const end = (): void => {
    if (timer === null) return;
    clearTimeout(timer);
    timer = null;
    pause.holdWrites(false);
  };
  node.members.onChanged(() => {
    const { table } = node.members;
    if (table.isRemoved(node.nodeId)) return;
    if (departing(table.change) !== node.nodeId) return end();
    // A change that is replayed at startup may have been abandoned long ago.
    if (!node.service.isCaughtUp) return;
    timer = timer?.refresh() ?? setTimeout(end, DEPARTURE_PAUSE_MS).unref();
    pause.holdWrites(true);
  });
}
