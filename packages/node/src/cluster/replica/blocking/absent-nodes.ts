/**
 * Removes the clients of unreachable or departing nodes from the wait queues, so that later clients get the available elements. Only the
 * leader knows which nodes are alive. A returning node queues its clients again.
 */
import { departing } from "../../../engine/membership/member.ts";
import { uuidText } from "../../../engine/state-machine/batch.ts";
import { encodeDrop } from "../../../engine/state-machine/waiting-service.ts";
import { ReplicaPart } from "../context/context.ts";

/** The interval between checks. */
const LOOK_MS = 50;

export class AbsentNodes extends ReplicaPart {
  /** The nodes for which a drop is in flight. */
  readonly #dropped: Set<string> = new Set();
  #lookAtMs = 0;

  /** Leader only. */
  tick(): void {
    const { clients } = this.replica.machine.waiting;
    const nowMs = this.replica.monotonicMs();
    if (clients.count === 0 || nowMs < this.#lookAtMs) return;
    this.#lookAtMs = nowMs + LOOK_MS;
    const { progress } = this.replica.core.status();
    const departingId = departing(this.replica.machine.members.change);
    for (const node of clients.nodes()) {
      const id = uuidText(node);
      const isThere = progress.get(id)?.active === true && this.replica.connected(id);
      const stays = (isThere || id === this.replica.nodeId) && id !== departingId;
      if (stays || this.#dropped.has(node)) continue;
      this.#dropped.add(node);
      this.replica.propose(encodeDrop(node, clients.lastId), () => this.#dropped.delete(node));
    }
  }
}
