/** Carries Pub/Sub messages and subscription queries between nodes. They bypass the Raft log, which holds only the subscriber counts. */
import type { Index, NodeId } from "@ferrite/raft";
import { LEVEL_0_4 } from "../../../engine/feature-level.ts";
import { NODE_ACTOR_ID } from "../../../engine/state-machine/batch.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../engine/state-machine/internal-writes.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { SubscriberTable } from "../../../engine/state-machine/subscriber-table.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import { InternalClient } from "../context/internal-client.ts";
import type { MessageWord, PeerPayload, Transport } from "../transport.ts";

export interface MessageReceiver {
  received(from: NodeId, word: MessageWord): void;
  /** The link to the peer broke, so open requests to it may never get a reply. */
  disconnected(peer: NodeId): void;
  /** The entry at `index` has published a message, which `origin` has to send. */
  logged(origin: NodeId, index: Index): void;
}

export interface PubSubRelayPorts {
  readonly nodeId: NodeId;
  readonly incarnation: number;
  readonly transport: Pick<Transport, "send" | "connected"> & { flush(): void };
  machine(): StateMachine;
  leads(): boolean;
  submit(bytes: Buffer, userId: number, client: WriteClient): string | null;
  monotonicMs(): number;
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

  get nodeId(): NodeId {
    return this.#ports.nodeId;
  }

  readonly monotonicMs: () => number = () => this.#ports.monotonicMs();

  /** Increases at every start of this node. */
  get incarnation(): number {
    return this.#ports.incarnation;
  }

  /** The other members that are connected. */
  peers(): readonly NodeId[] {
    const { transport } = this.#ports;
    return this.others().filter((id) => transport.connected(id));
  }

  /** The other members, connected or not. */
  others(): readonly NodeId[] {
    const { members } = this.#ports.machine();
    return members
      .all()
      .map(({ record }) => record.id)
      .filter((id) => id !== this.nodeId);
  }

  leads(): boolean {
    return this.#ports.leads();
  }

  /** Null while the feature level is too low for it. Installing a snapshot replaces the table. */
  subscribers(): SubscriberTable | null {
    const { members, scripts } = this.#ports.machine();
    return members.level < LEVEL_0_4 ? null : scripts.subscribers;
  }

  /** Commits a write of the subscriber table. `done` gets its result, possibly synchronously. */
  writeSubscribers(words: readonly string[], done: (result: number | string) => void): void {
    const client = new InternalClient((end) => done(end.ok ? end.count : end.errorText));
    const bytes = encodeInternalWrite(InternalWrite.Subscribers, words);
    const refusal = this.#ports.submit(bytes, NODE_ACTOR_ID, client);
    if (refusal !== null) done(refusal);
  }

  /** See ApplyListener.awaitsMessage. */
  logged(origin: NodeId): void {
    this.receiver?.logged(origin, this.appliedIndex() + 1);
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
