/**
 * A node that is being removed would not hear what became of its last writes. So they stay where they are until it closes their
 * connections, and their clients may send them to another node without doubling any.
 */
import type { NodeId } from "@ferrite/raft";
import type { ClientPauseView } from "../commands/views/watching-view.ts";
import { departing } from "../members/member-record.ts";
import type { AgreedMembers } from "../members/membership-service.ts";

/** A node that is still there by then takes writes again. */
export const DEPARTURE_PAUSE_MS = 5_000;

export interface DepartingNode {
  readonly nodeId: NodeId;
  readonly members: Pick<AgreedMembers, "table" | "onChanged">;
  readonly service: { readonly isCaughtUp: boolean };
}

export function pauseAtDeparture(node: DepartingNode, pause: Pick<ClientPauseView, "begin">): void {
  node.members.onChanged(() => {
    const departs = departing(node.members.table.change) === node.nodeId;
    // What a start applies anew may have been given up long ago.
    if (departs && node.service.isCaughtUp) pause.begin("writes", DEPARTURE_PAUSE_MS);
  });
}
