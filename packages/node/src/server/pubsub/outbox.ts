/**
 * What clients of this node publish, on its way to the others. All that comes at once goes as one; and what comes while a batch is on
 * its way waits until one of the others has it; and then for those who get their answers now (gathering.ts). So fifty clients that
 * publish again and again cost a batch and not twenty.
 */
import type { Publication } from "../../engine/commands/views/pubsub-view.ts";
import {
  BATCH_BYTES_MAX,
  GATHER_MESSAGES_MIN,
  GATHER_MS_MAX,
  GATHER_PAUSE_BATCHES,
} from "./limits.ts";
import { MessageBatch } from "./message-batch.ts";
import type { PeerQuestions } from "./peer-questions.ts";
import type { Post } from "./post.ts";

/** Told how often a message was given to clients of other nodes. */
type Done = (receivers: number) => void;

const COUNT_BYTES = 4;

export interface OutboxPorts {
  readonly post: Post;
  readonly questions: PeerQuestions;
  readonly after: GatheringPorts["after"];
  /** So many messages may be lost, each counted for every member that has not said in time that it has them. */
  readonly unconfirmed: (count: number) => void;
}

export class Outbox {
  readonly #post: Post;
  readonly #unconfirmed: OutboxPorts["unconfirmed"];
  readonly #questions: PeerQuestions;
  readonly #batch = new MessageBatch();
  #waiting: Done[] = [];
  /** Something in the batch belongs to an entry that is being applied: it can not go before that is done. */
  #followsApplied = false;
  /** Batches that were sent. */
  #sent = 0;
  /** Nobody has answered the last one yet. */
  #isOnItsWay = false;
  readonly #gathering: Gathering;
  /** What is to happen when the messages that are being gathered go. */
  #companions: (() => void)[] = [];
  readonly #send: () => void = () => {
    if (!this.#isOnItsWay && !this.#gathering.isOn) this.#sendBatch();
  };

  constructor({ post, questions, after, unconfirmed }: OutboxPorts) {
    this.#post = post;
    this.#unconfirmed = unconfirmed;
    this.#questions = questions;
    this.#gathering = new Gathering({ after, ended: () => this.#gathered() });
  }

  add(publication: Publication, afterIndex: number | null, done: Done): void {
    if (this.#batch.count === 0) {
      if (this.#post.peers().length === 0) {
        this.#unconfirmed(this.#post.othersCount());
        return done(0);
      }
      this.#post.soon(this.#send);
    }
    this.#followsApplied ||= afterIndex === null;
    this.#batch.add(publication, afterIndex ?? 0);
    this.#waiting.push(done);
    this.#gathering.reached(this.#batch.count);
    if (this.#batch.sizeBytes >= BATCH_BYTES_MAX && !this.#followsApplied) this.#sendBatch();
  }

  /** Runs something with the next messages that go, if more of them are waited for now. False: it does not. */
  accompany(run: () => void): boolean {
    if (!this.#gathering.isOn) return false;
    this.#companions.push(run);
    return true;
  }

  #gathered(): void {
    if (this.#batch.count > 0) this.#post.soon(this.#send);
    for (const run of this.#companions.splice(0)) this.#post.soon(run);
  }

  #sendBatch(): void {
    // It was so large that it has gone already.
    if (this.#batch.count === 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    const receivers = new Float64Array(waiting.length);
    this.#isOnItsWay = true;
    const batch = ++this.#sent;
    const reachedIndex = this.#followsApplied ? this.#post.reachedIndex() : 0;
    this.#followsApplied = false;
    let silent = this.#post.othersCount();
    this.#questions.ask({
      kind: "messages",
      bytes: this.#batch.take(this.#post.incarnation, reachedIndex),
      answered: (bytes) => {
        silent--;
        addCounts(receivers, bytes);
        this.#arrived(batch, waiting.length);
      },
      over: () => {
        this.#unconfirmed(silent * waiting.length);
        for (let index = 0; index < waiting.length; index++) waiting[index](receivers[index]);
        this.#arrived(batch, waiting.length);
      },
    });
  }

  #arrived(batch: number, messages: number): void {
    if (!this.#isOnItsWay || batch !== this.#sent) return;
    this.#isOnItsWay = false;
    this.#gathering.begin(messages + this.#batch.count);
    // After the answers that have come with this one: those who get them may publish again.
    if (this.#batch.count > 0) this.#post.soon(this.#send);
  }
}

/** As `countsOf` has written them. */
function addCounts(receivers: Float64Array, bytes: Buffer): void {
  const count = Math.min(receivers.length, Math.floor(bytes.length / COUNT_BYTES));
  for (let index = 0; index < count; index++) {
    receivers[index] += bytes.readUInt32LE(index * COUNT_BYTES);
  }
}

/** How often each was given, as u32; nothing at all when none was. */
export function countsOf(receivers: readonly number[]): Buffer {
  if (receivers.every((count) => count === 0)) return Buffer.alloc(0);
  const bytes = Buffer.allocUnsafe(receivers.length * COUNT_BYTES);
  for (const [index, count] of receivers.entries()) bytes.writeUInt32LE(count, index * COUNT_BYTES);
  return bytes;
}

interface GatheringPorts {
  after(milliseconds: number, run: () => void): void;
  /** All are there, or it has taken too long. */
  ended(): void;
}

/**
 * Whether what is published now should wait a little for more. Clients that publish and wait for their answers get those of one batch
 * together, and soon publish again, one after the other: sent at once, the first of them would be a batch of their own, and each batch
 * costs every listener at every node a write.
 *
 *   batch of 50 ── answers ──> 50 are awaited ──┬─ they are there ───> batch
 *                                               └─ GATHER_MS_MAX ────> batch of those that are
 *
 * When few have come the next batches wait for nobody.
 */
export class Gathering {
  readonly #ports: GatheringPorts;
  /** Messages that are to come together; 0: nothing is waited for. */
  #awaited = 0;
  #came = 0;
  /** How many times it has begun. */
  #begun = 0;
  /** Batches that wait for nothing, as the last wait was in vain. */
  #pauses = 0;

  constructor(ports: GatheringPorts) {
    this.#ports = ports;
  }

  get isOn(): boolean {
    return this.#awaited > 0;
  }

  /** Those who have published so many messages may do so again. */
  begin(messages: number): void {
    if (messages < GATHER_MESSAGES_MIN) return;
    if (this.#pauses > 0) {
      this.#pauses--;
      return;
    }
    this.#awaited = messages;
    this.#came = 0;
    const turn = ++this.#begun;
    this.#ports.after(GATHER_MS_MAX, () => {
      if (turn !== this.#begun || !this.isOn) return;
      if (this.#came * 2 < this.#awaited) this.#pauses = GATHER_PAUSE_BATCHES;
      this.#end();
    });
  }

  /** So many have come. */
  reached(messages: number): void {
    this.#came = messages;
    if (this.isOn && messages >= this.#awaited) this.#end();
  }

  #end(): void {
    this.#awaited = 0;
    this.#ports.ended();
  }
}
