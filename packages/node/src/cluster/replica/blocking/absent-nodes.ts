/**
 * Removes the clients of unreachable or departing nodes from the wait queues, so that later clients get the available elements. Only the
 * leader knows which nodes are alive. A returning node queues its clients again.
 */
import type { NodeId, RaftCoreApi } from "@ferrite/raft";
import { departing } from "../../../engine/membership/member-record.ts";
import { NODE_ACTOR_ID, uuidText } from "../../../engine/state-machine/batch.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import { encodeDrop } from "../../../engine/state-machine/waiting-writes.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import { InternalClient } from "../context/internal-client.ts";

export interface AbsentNodesPorts {
  readonly nodeId: NodeId;
  readonly core: RaftCoreApi;
  machine(): StateMachine;
  monotonicMs(): number;
  connected(peer: NodeId): boolean;
  submit(bytes: Buffer, userId: number, client: WriteClient): string | null;
}

/** The interval between checks. */
const LOOK_MS = 50;

export class AbsentNodes {
  readonly #ports: AbsentNodesPorts;
  /** The nodes for which a drop is in flight. */
  readonly #dropped: Set<string> = new Set();
  #lookAtMs = 0;

  constructor(ports: AbsentNodesPorts) {
    this.#ports = ports;
  }

  /** Leader only. */
  tick(): void {
    const { clients } = this.#ports.machine().waiting;
    const nowMs = this.#ports.monotonicMs();
    if (clients.count === 0 || nowMs < this.#lookAtMs) return;
    this.#lookAtMs = nowMs + LOOK_MS;
    const { progress } = this.#ports.core.status();
    const departingId = departing(this.#ports.machine().members.change);
    for (const node of clients.nodes()) {
      const id = uuidText(node);
      const isThere = progress.get(id)?.active === true && this.#ports.connected(id);
      const stays = (isThere || id === this.#ports.nodeId) && id !== departingId;
      if (stays || this.#dropped.has(node)) continue;
      this.#drop(node, clients.lastId);
    }
  }

  #drop(node: string, lastId: number): void {
    const client = new InternalClient(() => this.#dropped.delete(node));
    const refusal = this.#ports.submit(encodeDrop(node, lastId), NODE_ACTOR_ID, client);
    if (refusal === null) this.#dropped.add(node);
  }
}
