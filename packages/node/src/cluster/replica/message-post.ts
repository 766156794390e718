/**
 * The way between the edges of the nodes that goes past the log: what clients publish, and who listens (pubsub/). Nothing of it
 * is agreed on, and none of it costs a round of the replica.
 */
import type { Index, NodeId } from "@ferrite/raft";
import type { MessageWord, PeerPayload, Transport } from "./transport.ts";

export interface MessageReceiver {
  received(from: NodeId, word: MessageWord): void;
  /** The link to it broke: what it was asked may never be answered. */
  disconnected(peer: NodeId): void;
}

export interface MessagePostPorts {
  readonly nodeId: NodeId;
  readonly incarnation: number;
  readonly transport: Pick<Transport, "send" | "connected" | "relaysMessages"> & { flush(): void };
  members(): readonly NodeId[];
  appliedIndex(): Index;
  /** See AppliedSide.reachedIndex. */
  reachedIndex(): Index;
  confirmRead(done: (errorText: string | null) => void): void;
  defer(run: () => void): void;
}

export class MessagePost {
  /** Null: nobody here wants to know. */
  receiver: MessageReceiver | null = null;
  readonly #ports: MessagePostPorts;

  constructor(ports: MessagePostPorts) {
    this.#ports = ports;
  }

  /** Grows at every start of this node. */
  get incarnation(): number {
    return this.#ports.incarnation;
  }

  /** The other members that can be reached and know of messages. */
  peers(): readonly NodeId[] {
    const { nodeId, transport } = this.#ports;
    return this.#ports
      .members()
      .filter((id) => id !== nodeId && transport.connected(id) && transport.relaysMessages(id));
  }

  /** How many other members there are, reached or not. */
  othersCount(): number {
    const { nodeId } = this.#ports;
    return this.#ports.members().filter((id) => id !== nodeId).length;
  }

  /** See Transport.send; `flush` sends it. */
  send(to: NodeId, word: MessageWord): boolean {
    return this.#ports.transport.send(to, word);
  }

  flush(): void {
    this.#ports.transport.flush();
  }

  /** Runs something once all that has come by now was taken in. */
  soon(run: () => void): void {
    this.#ports.defer(run);
  }

  /** This node has applied the log up to there. */
  appliedIndex(): Index {
    return this.#ports.appliedIndex();
  }

  /** No client of this node has seen anything beyond that. */
  reachedIndex(): Index {
    return this.#ports.reachedIndex();
  }

  /** Calls `done` once this node has applied all that is committed by now; with false when that can not be known. */
  catchUp(done: (isSure: boolean) => void): void {
    this.#ports.confirmRead((errorText) => done(errorText === null));
  }

  /** From the links. */
  received(from: NodeId, word: MessageWord): void {
    this.receiver?.received(from, word);
  }

  disconnected(peer: NodeId): void {
    this.receiver?.disconnected(peer);
  }
}

export function isMessageWord(payload: PeerPayload): payload is MessageWord {
  switch (payload.kind) {
    case "messages":
    case "receivers":
    case "subscriptionsAsk":
    case "subscriptionsTell":
      return true;
    default:
      return false;
  }
}
