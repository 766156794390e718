/**
 * Receives batches from other nodes. It delivers them in order, and only after this node has applied the publishers'
 * earlier writes, so that a subscriber that reads a key on notification sees the new value.
 */
import type { NodeId } from "@ferrite/raft";
import type { MessageWord } from "../../cluster/replica/transport.ts";
import * as limits from "./limits.ts";
import { readHead, readMessages, countsOf } from "./message-batch.ts";
import type { PubSubTransport } from "./peer-questions.ts";
import type { Publication } from "../../engine/commands/views/pubsub-view.ts";

export interface DueBatchesPorts {
  /** See Deliveries.deliverRun. */
  deliverRun(publications: readonly Publication[], receivers: number[]): number;
  hasSubscribers(): boolean;
  isSendingBehind(): boolean;
  soon(run: () => void): void;
}

interface DueBatch {
  readonly bytes: Buffer;
  /** How many of its first messages are left out. */
  readonly skipped: number;
  /** Null until the batch is at the front, because short messages take many times their size as objects. */
  publications: readonly Publication[] | null;
  /** Receiver counts of the messages delivered so far. */
  readonly receivers: number[];
  readonly done: (receivers: readonly number[]) => void;
}

/**
 * Delivers other nodes' batches in order, usually at once. With thousands of subscribers a batch takes several event
 * loop ticks, and the next one waits until sending has caught up. Publishers wait for the reply, which gives
 * backpressure.
 */
export class DueBatches {
  readonly #ports: DueBatchesPorts;
  readonly #batches: DueBatch[] = [];
  #sizeBytes = 0;
  #isPlanned = false;

  constructor(ports: DueBatchesPorts) {
    this.#ports = ports;
  }

  /** `done` gets the receiver count of each message, or no counts if this node has no subscribers. */
  add(bytes: Buffer, done: DueBatch["done"], skipped = 0): void {
    this.#batches.push({ bytes, skipped, publications: null, receivers: [], done });
    this.#sizeBytes += bytes.length;
    this.goOn();
  }

  /** Call when sending has caught up. */
  goOn(): void {
    let handoutsLeft = this.#isPlanned ? 0 : limits.DELIVERIES_PER_TICK_MAX;
    // Delivering the whole backlog at once could exceed a subscriber's output buffer limit.
    let bytesLeft = limits.BATCH_BYTES_MAX;
    while (this.#batches.length > 0) {
      const batch = this.#batches[0];
      const { bytes, receivers, done } = batch;
      const mayWait = this.#sizeBytes <= limits.DUE_BYTES_MAX;
      if (mayWait && receivers.length === 0 && this.#ports.isSendingBehind()) return;
      const publications = (batch.publications ??= this.#ports.hasSubscribers()
        ? readMessages(bytes).slice(batch.skipped)
        : []);
      while (receivers.length < publications.length) {
        if (mayWait && (handoutsLeft <= 0 || bytesLeft <= 0)) return this.#plan();
        handoutsLeft -= this.#ports.deliverRun(publications, receivers);
      }
      this.#batches.shift();
      this.#sizeBytes -= bytes.length;
      bytesLeft -= bytes.length;
      done(receivers);
    }
  }

  #plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#ports.soon(() => {
      this.#isPlanned = false;
      this.goOn();
    });
  }
}

interface Held {
  readonly requestId: number;
  readonly afterIndex: number;
  readonly bytes: Buffer;
  readonly sinceMs: number;
}

/** The state for one sending node. */
class Sender {
  incarnation = 0;
  lastId = 0;
  held: Held[] = [];
  heldBytes = 0;
}

const newSender = (): Sender => new Sender();

export interface InboxPorts {
  readonly post: PubSubTransport;
  readonly due: DueBatches;
  /** Counts the receivers of a message. */
  delivered(count: number): void;
  /** See GapWatch.arrived. */
  arrived(batch: Buffer, from: NodeId): void;
  nowMs(): number;
}

export class Inbox {
  readonly #ports: InboxPorts;
  readonly #senders = new Map<NodeId, Sender>();

  constructor(ports: InboxPorts) {
    this.#ports = ports;
  }

  received(from: NodeId, { requestId, bytes: view }: MessageWord): void {
    const bytes = Buffer.from(view.buffer, view.byteOffset, view.length);
    const head = readHead(bytes);
    if (head === null) return;
    const { afterIndex } = head;
    const sender = this.#senders.getOrInsertComputed(from, newSender);
    if (!isNext(sender, head.incarnation, requestId)) return;
    this.#ports.arrived(bytes, from);
    if (sender.held.length === 0 && this.#mayDeliver(afterIndex)) {
      this.#deliver(from, requestId, bytes);
      return;
    }
    sender.held.push({ requestId, afterIndex, bytes, sinceMs: this.#ports.nowMs() });
    sender.heldBytes += bytes.length;
    if (sender.heldBytes > limits.HELD_BYTES_MAX) this.#release(from, sender, () => true);
    else if (sender.held.length === 1) this.#catchUp(from, sender);
  }

  /** Call periodically, so that batches are not held indefinitely without a leader. */
  releaseLate(): void {
    const latestMs = this.#ports.nowMs() - limits.HELD_MS_MAX;
    for (const [from, sender] of this.#senders) {
      this.#release(from, sender, ({ sinceMs }) => sinceMs <= latestMs);
    }
  }

  #mayDeliver(afterIndex: number): boolean {
    return this.#ports.post.appliedIndex() >= afterIndex;
  }

  #catchUp(from: NodeId, sender: Sender): void {
    this.#ports.post.catchUp((isSure) => {
      if (!isSure) return;
      this.#release(from, sender, ({ afterIndex }) => this.#mayDeliver(afterIndex));
      if (sender.held.length > 0) this.#catchUp(from, sender);
    });
  }

  /** Delivers held batches in order while `mayGo` allows. */
  #release(from: NodeId, sender: Sender, mayGo: (held: Held) => boolean): void {
    const { held } = sender;
    const stays = held.findIndex((each) => !mayGo(each));
    const going = held.splice(0, stays < 0 ? held.length : stays);
    for (const { requestId, bytes } of going) {
      sender.heldBytes -= bytes.length;
      this.#deliver(from, requestId, bytes);
    }
  }

  #deliver(from: NodeId, requestId: number, batch: Buffer): void {
    const { post, due } = this.#ports;
    due.add(batch, (receivers) => {
      for (const count of receivers) this.#ports.delivered(count);
      post.send(from, { kind: "receivers", requestId, bytes: countsOf(receivers) });
      post.flush();
    });
  }
}

/**
 * Whether the batch is newer than all earlier ones. Data from a broken link can arrive after data from its successor,
 * and is dropped to preserve the order.
 */
function isNext(sender: Sender, incarnation: number, requestId: number): boolean {
  if (incarnation < sender.incarnation) return false;
  if (incarnation === sender.incarnation && requestId <= sender.lastId) return false;
  sender.incarnation = incarnation;
  sender.lastId = requestId;
  return true;
}
