/** Carries Pub/Sub messages and subscription queries between nodes. They bypass the Raft log, which holds only the subscriber counts. */
import type { Index, NodeId } from "@ferrite/raft";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../engine/state-machine/internal-writes.ts";
import type { SubscriberTable } from "../../../engine/state-machine/subscriber-table.ts";
import type { MessageWord, PeerPayload } from "../transport.ts";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";

export interface MessageReceiver {
  received(from: NodeId, word: MessageWord): void;
  /** The link to the peer broke, so open requests to it may never get a reply. */
  disconnected(peer: NodeId): void;
}

interface RelayContext extends ReplicaContext {
  readonly applied: { readonly reachedIndex: Index };
}

export class PubSubRelay extends ReplicaPart<RelayContext> {
  receiver: MessageReceiver | null = null;

  get nodeId(): NodeId {
    return this.replica.nodeId;
  }

  readonly monotonicMs: () => number = () => this.replica.monotonicMs();

  /** Increases at every start of this node. */
  get incarnation(): number {
    return this.replica.incarnation;
  }

  /** The other members that are connected. */
  peers(): readonly NodeId[] {
    return this.others().filter((id) => this.replica.connected(id));
  }

  /** The other members, connected or not. */
  others(): readonly NodeId[] {
    const { members } = this.replica.machine;
    return members
      .all()
      .map(({ record }) => record.id)
      .filter((id) => id !== this.nodeId);
  }

  leads(): boolean {
    return this.replica.leads();
  }

  /** Null until the cluster accepts writes. Installing a snapshot replaces the table. */
  subscribers(): SubscriberTable | null {
    const { members, scripts } = this.replica.machine;
    return members.awaitsRaise ? null : scripts.subscribers;
  }

  /** Commits a write of the subscriber table. `done` gets its result, possibly synchronously. */
  writeSubscribers(words: readonly string[], done: (result: number | string) => void): void {
    const record = encodeInternalWrite(InternalWrite.Subscribers, words);
    this.replica.propose(record, (end) => done(end.ok ? end.count : end.errorText));
  }

  /** Queues the message until `flush`. See Transport.send. */
  send(to: NodeId, word: MessageWord): boolean {
    return this.replica.ports.transport.send(to, word);
  }

  flush(): void {
    this.replica.ports.transport.flush();
  }

  /** Runs `run` after the I/O that is ready now. */
  soon(run: () => void): void {
    this.replica.defer(run);
  }

  appliedIndex(): Index {
    return this.replica.appliedIndex();
  }

  /** No client of this node has seen a later index. */
  reachedIndex(): Index {
    return this.replica.applied.reachedIndex;
  }

  /** Calls `done(true)` once this node has applied everything committed so far, or `done(false)` if that cannot be confirmed. */
  catchUp(done: (isSure: boolean) => void): void {
    this.replica.confirmRead((errorText) => done(errorText === null));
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
