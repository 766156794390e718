/**
 * A node that is being removed would not hear what became of its last writes. So they stay where they are until it closes their
 * connections, and their clients may send them to another node without doubling any.
 */
import type { NodeId } from "@ferrite/raft";
import { departing } from "../../../engine/membership/member-record.ts";
import type { AgreedMembers } from "../../../engine/membership/membership-service.ts";

/** A node that is still there by then takes writes again. */
export const DEPARTURE_PAUSE_MS = 5_000;

export interface DepartingNode {
  readonly nodeId: NodeId;
  readonly members: Pick<AgreedMembers, "table" | "onChanged">;
  readonly service: { readonly isCaughtUp: boolean };
}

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
