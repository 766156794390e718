/**
 * Receives batches from other nodes. It delivers them in order, and only after this node has applied the publishers'
 * earlier writes, so that a subscriber that reads a key on notification sees the new value.
 */
import type { NodeId } from "@ferrite/raft";
import type { MessageWord } from "../../cluster/replica/transport.ts";
import type { DueBatches } from "./due-batches.ts";
import { HELD_BYTES_MAX, HELD_MS_MAX } from "./limits.ts";
import { readHead } from "./message-batch.ts";
import { countsOf } from "./outbox.ts";
import type { PubSubTransport } from "./transport.ts";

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
    const sender = this.#senderOf(from);
    if (!isNext(sender, head.incarnation, requestId)) return;
    this.#ports.arrived(bytes, from);
    if (sender.held.length === 0 && this.#mayDeliver(afterIndex)) {
      this.#deliver(from, requestId, bytes);
      return;
    }
    sender.held.push({ requestId, afterIndex, bytes, sinceMs: this.#ports.nowMs() });
    sender.heldBytes += bytes.length;
    if (sender.heldBytes > HELD_BYTES_MAX) this.#release(from, sender, () => true);
    else if (sender.held.length === 1) this.#catchUp(from, sender);
  }

  /** Call periodically, so that batches are not held indefinitely without a leader. */
  releaseLate(): void {
    const latestMs = this.#ports.nowMs() - HELD_MS_MAX;
    for (const [from, sender] of this.#senders) {
      this.#release(from, sender, ({ sinceMs }) => sinceMs <= latestMs);
    }
  }

  #senderOf(from: NodeId): Sender {
    let sender = this.#senders.get(from);
    if (sender === undefined) this.#senders.set(from, (sender = new Sender()));
    return sender;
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
