/** The end of a node's service: no readiness any more, leadership goes to another node, and popped elements that nobody got go back. */
import type { NodeId } from "@ferrite/raft";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";
import { departing } from "../../../engine/membership/member-record.ts";
import type { AgreedMembers } from "../../../engine/membership/membership-service.ts";

/** However long elections take: a node that ends does not wait longer for another one to lead. */
const HANDOVER_TIMEOUT_MS_MAX = 8_000;
/** A node that ends does not wait longer for what goes back into lists and sorted sets. */
export const GIVE_BACK_TIMEOUT_MS = 2_000;
/** How often it is looked at whether either is done. */
const POLL_INTERVAL_MS = 5;

export class Draining {
  #draining = false;
  #drained = false;

  get isDraining(): boolean {
    return this.#draining;
  }

  begin(): void {
    this.#draining = true;
  }

  /** By an operator: out of service, and not leading if another can. A start ends it. */
  get isDrained(): boolean {
    return this.#drained;
  }

  /** False when it is too late for either: the node is being stopped. */
  drain(isDrained: boolean): boolean {
    if (this.#draining) return false;
    this.#drained = isDrained;
    return true;
  }

  /** Resolves when another node leads, or when none took over within two election timeouts, or 8 s. */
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
      // The core gives an attempt up after one election timeout. While one is under way this changes nothing.
      if (replica.role() === "leader") replica.handOver();
    }
  }
}

/** To be called when the clients are gone. False: it is not known that all which was popped for them unanswered is back. */
export async function elementsGoBack(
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

/** A node that is still there by then takes writes again. */
export const DEPARTURE_PAUSE_MS = 5_000;

export interface DepartingNode {
  readonly nodeId: NodeId;
  readonly members: Pick<AgreedMembers, "table" | "onChanged">;
  readonly service: { readonly isCaughtUp: boolean };
}

/**
 * A node that is being removed would not hear what became of its last writes. So they stay where they are until it closes their
 * connections, and their clients may send them to another node without doubling any.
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
    // What a start applies anew may have been given up long ago.
    if (!node.service.isCaughtUp) return;
    timer = timer?.refresh() ?? setTimeout(end, DEPARTURE_PAUSE_MS).unref();
    pause.holdWrites(true);
  });
}
