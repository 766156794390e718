/** Carries Pub/Sub messages and subscription queries between nodes. They bypass the Raft log and the replica's loop. */
import type { Index, NodeId } from "@ferrite/raft";
import type { MessageWord, PeerPayload, Transport } from "./transport.ts";

export interface MessageReceiver {
  received(from: NodeId, word: MessageWord): void;
  /** The link to the peer broke, so open requests to it may never get a reply. */
  disconnected(peer: NodeId): void;
}

export interface PubSubRelayPorts {
  readonly nodeId: NodeId;
  readonly incarnation: number;
  readonly transport: Pick<Transport, "send" | "connected" | "relaysMessages"> & { flush(): void };
  members(): readonly NodeId[];
  appliedIndex(): Index;
  /** See AppliedState.reachedIndex. */
  reachedIndex(): Index;
  confirmRead(done: (errorText: string | null) => void): void;
  defer(run: () => void): void;
}

export class PubSubRelay {
  receiver: MessageReceiver | null = null;
  readonly #ports: PubSubRelayPorts;

  constructor(ports: PubSubRelayPorts) {
    this.#ports = ports;
  }

  /** Increases at every start of this node. */
  get incarnation(): number {
    return this.#ports.incarnation;
  }

  /** The other members that are connected and support Pub/Sub relaying. */
  peers(): readonly NodeId[] {
    const { nodeId, transport } = this.#ports;
    return this.#ports
      .members()
      .filter((id) => id !== nodeId && transport.connected(id) && transport.relaysMessages(id));
  }

  /** The number of other members, connected or not. */
  othersCount(): number {
    const { nodeId } = this.#ports;
    return this.#ports.members().filter((id) => id !== nodeId).length;
  }

  /** Queues the message until `flush`. See Transport.send. */
  send(to: NodeId, word: MessageWord): boolean {
    return this.#ports.transport.send(to, word);
  }

  flush(): void {
    this.#ports.transport.flush();
  }

  /** Runs `run` after the I/O that is ready now. */
  soon(run: () => void): void {
    this.#ports.defer(run);
  }

  appliedIndex(): Index {
    return this.#ports.appliedIndex();
  }

  /** No client of this node has seen a later index. */
  reachedIndex(): Index {
    return this.#ports.reachedIndex();
  }

  /** Calls `done(true)` once this node has applied everything committed so far, or `done(false)` if that cannot be confirmed. */
  catchUp(done: (isSure: boolean) => void): void {
    this.#ports.confirmRead((errorText) => done(errorText === null));
  }

  received(from: NodeId, word: MessageWord): void {
    this.receiver?.received(from, word);
  }

  disconnected(peer: NodeId): void {
    this.receiver?.disconnected(peer);
  }
}

export function isPubSubMessage(payload: PeerPayload): payload is MessageWord {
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
