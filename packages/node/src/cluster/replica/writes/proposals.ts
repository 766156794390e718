/**
 * This node's pending writes, from submission until their batch reaches apply.
 *
 *   submit ─▶ filling ──seal──▶ waiting ──send──▶ in flight ───apply──▶ replied
 *                                  ▲                  │
 *                                  └── new leader, ───┘
 *                                      gap, refusal
 *
 * Every batch has a fixed cost on all nodes. While batches are in flight, the next one therefore collects writes until it has as many as
 * they have together. A single client never waits, and with many clients about half of them share a batch. The wait is bounded, so on
 * high-latency links a batch still leaves every few milliseconds.
 *
 * Batches are numbered and sent in order. After a leader change or a loss, all unapplied batches are resent with the same numbers, and
 * apply drops duplicates (engine/state-machine/sessions.ts). A write that times out fails with CLUSTERDOWN if it is certainly in no log,
 * and with UNKNOWNOUTCOME otherwise. After sent batches are abandoned, the session continues in a new incarnation, which fences off the old
 * one. A batch that a received snapshot covers never reaches apply, so `jumpTo` completes it.
 */
import { BatchBuilder, BatchKind, renumber } from "../../../engine/state-machine/batch.ts";
import {
  NO_POOL,
  POOLED_BYTES_MIN,
  type EntryPool,
} from "../../../engine/state-machine/entry-pool.ts";
import type { PeerPayload } from "../transport.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import type { ProposalLimits } from "../options.ts";

type Refusal = Extract<PeerPayload, { readonly kind: "forwardRefused" }>;

export interface ProposalSource {
  readonly client: WriteClient;
  /** Read only for the first write of a batch. */
  readonly clock: { monotonicMs(): number };
  readonly userId: number;
  /** The ACL revision under which the write was authorized. */
  readonly aclRevision: number;
}

export interface OwnBatch {
  /** Immutable once `attempts` is above 0. */
  bytes: Buffer;
  readonly clients: WriteClient[];
  readonly sinceMs: number;
  /** The start of its timeout: `sinceMs`, moved forward by the time since spent in slow commands. */
  timedFromMs: number;
  /** See WritePath.expectLongWrite. */
  mayTakeLong: boolean;
  incarnation: number;
  sequence: number;
  /** How often it was sent to a leader without a refusal. 0 means that it is certainly in no log. */
  attempts: number;
  /** The bytes are in this node's log and must not change. */
  logged: boolean;
  /** The term in which this node, as leader, appended it in what is believed to be the right order. Otherwise 0. */
  placedInTerm: number;
}

/** Sends a batch to the leader, which may be this node. Returns false if that is not possible now. */
export type SendBatch = (batch: OwnBatch) => boolean;

export class Proposals {
  /** The number of batches that have reached apply or failed. */
  endedBatches = 0;
  readonly #nodeBytes: Buffer;
  readonly #limits: ProposalLimits;
  readonly #onTaken: ((sinceMs: number, writes: number) => void) | undefined;
  readonly #pool: EntryPool;
  readonly #builder: BatchBuilder;
  #fillingClients: WriteClient[] = [];
  #fillingSinceMs = 0;
  #fillingTimedFromMs = 0;
  #fillingAclRevision = 0;
  #fillingMayTakeLong = false;
  /** The batches that take no more writes ("sealed") and are not applied yet, oldest first. */
  #batches: OwnBatch[] = [];
  /** How many of `#batches` have been sent to the current leader. */
  #sent = 0;
  #lastSentAtMs = 0;
  #holdUntilMs = 0;
  incarnation: number;
  #nextSequence = 1;
  /** The last applied sequence number of this incarnation, or 0. */
  #appliedSequence = 0;
  #queuedBytes = 0;

  /** `incarnation`: higher than any this node has used before (see app/startup/identity/identity.ts). */
  constructor(options: {
    readonly nodeBytes: Buffer;
    readonly incarnation: number;
    readonly limits: ProposalLimits;
    readonly pool?: EntryPool;
    /** Called when a batch reaches apply, with the arrival time of its first write and its number of writes. */
    readonly onTaken?: (sinceMs: number, writes: number) => void;
  }) {
    this.#nodeBytes = options.nodeBytes;
    this.incarnation = options.incarnation;
    this.#limits = options.limits;
    this.#onTaken = options.onTaken;
    this.#pool = options.pool ?? NO_POOL;
    this.#builder = new BatchBuilder(BatchKind.Commands, this.#pool);
  }

  /** The size of all pending writes. */
  get queuedBytes(): number {
    return this.#queuedBytes + this.#builder.sizeBytes;
  }

  /** See WritePath. Pipelines share the free part of one half of the queue. The other half is for each client's first write. */
  get shareBytes(): number {
    return Math.max(this.#limits.queueBytesMax / 2 - this.queuedBytes, SHARE_BYTES_MIN);
  }

  /** The number of batches so far, including the one that is being filled. */
  get begunBatches(): number {
    return this.endedBatches + this.#batches.length + (this.#builder.count > 0 ? 1 : 0);
  }

  get isIdle(): boolean {
    return this.#batches.length === 0 && this.#builder.count === 0;
  }

  /** Queues a write. Returns an error reply if it is rejected. */
  submit(buffer: Buffer, start: number, end: number, from: ProposalSource): string | null {
    const sizeBytes = end - start;
    if (sizeBytes > this.#limits.commandBytesMax) {
      return (
        `ERR the command is ${sizeBytes} bytes long; the limit for a write is ` +
        `${this.#limits.commandBytesMax}`
      );
    }
    // The new write's size is not counted, so that a write as large as the queue can still pass.
    if (this.queuedBytes >= this.#limits.queueBytesMax) {
      return "CLUSTERDOWN too many writes wait for the cluster (proposal-queue-bytes); this one was not applied";
    }
    if (
      this.#builder.count > 0 &&
      (this.#builder.sizeBytes + sizeBytes > this.#limits.batchBytesMax ||
        sizeBytes >= POOLED_BYTES_MIN ||
        // All writes of a batch must have been authorized under the same ACL revision.
        from.aclRevision !== this.#fillingAclRevision)
    ) {
      this.#seal();
    }
    if (this.#builder.count === 0) {
      this.#fillingSinceMs = this.#fillingTimedFromMs = from.clock.monotonicMs();
      this.#fillingAclRevision = from.aclRevision;
    }
    this.#builder.add(buffer, start, end, from.userId);
    this.#fillingClients.push(from.client);
    // A large command is alone in its batch, so that it is copied once and its buffer can be pooled.
    if (sizeBytes >= POOLED_BYTES_MIN) this.#seal();
    return null;
  }

  /** Marks the most recently submitted write as potentially slow. */
  expectLongWrite(): void {
    if (this.#builder.count > 0) this.#fillingMayTakeLong = true;
    else if (this.#batches.length > 0) this.#batches.at(-1)!.mayTakeLong = true;
  }

  /** Sends what may be sent to the present leader, in order. */
  pump(send: SendBatch, nowMs: number): void {
    while (this.#maySend(nowMs)) {
      if (this.#sent === this.#batches.length) this.#seal();
      const batch = this.#batches[this.#sent];
      if (!send(batch)) return;
      batch.attempts++;
      this.#sent++;
      this.#lastSentAtMs = nowMs;
    }
  }

  /** Whether the filling batch has become ready to send since the last `pump`, because earlier batches have completed. */
  hasGathered(nowMs: number): boolean {
    return this.#sent === this.#batches.length && this.#maySend(nowMs);
  }

  #maySend(nowMs: number): boolean {
    if (nowMs < this.#holdUntilMs) return false;
    const isThere = this.#sent < this.#batches.length || this.#isGathered(nowMs);
    return isThere && this.#hasRoom();
  }

  #hasRoom(): boolean {
    const { inflightBatchesMax, inflightBatchBytesMax } = this.#limits;
    // Batches of single large commands are limited by their bytes alone.
    if (this.#sent >= inflightBatchesMax && this.#sentBytes() < this.#sent * POOLED_BYTES_MIN)
      return false;
    return this.#sent < INFLIGHT_BATCHES_MIN || this.#sentBytes() < inflightBatchBytesMax;
  }

  #sentBytes(): number {
    let sentBytes = 0;
    for (let at = 0; at < this.#sent; at++) sentBytes += this.#batches[at].bytes.length;
    return sentBytes;
  }

  #isGathered(nowMs: number): boolean {
    const { count, sizeBytes } = this.#builder;
    if (count === 0) return false;
    const { gatherBytesMax, gatherMsMax } = this.#limits;
    if (sizeBytes >= gatherBytesMax || nowMs - this.#lastSentAtMs >= gatherMsMax) return true;
    let onTheirWay = 0;
    for (let at = 0; at < this.#sent; at++) onTheirWay += this.#batches[at].clients.length;
    return count >= onTheirWay;
  }

  /** Resends all pending batches, after a leader change or a lost link. */
  sendAllAgain(): void {
    this.#sent = 0;
    this.#holdUntilMs = 0;
  }

  /** A batch reached apply before its predecessor and was skipped, so the pending batches must be appended again. */
  misplaced(): void {
    for (const batch of this.#batches) batch.placedInTerm = 0;
    this.sendAllAgain();
  }

  /** Handles the leader's refusal of a batch, which is resent no earlier than `retryAtMs`. */
  refused(refusal: Refusal, retryAtMs: number): void {
    const at = this.#batches.findIndex(
      (batch) => batch.incarnation === refusal.incarnation && batch.sequence === refusal.sequence,
    );
    if (at < 0) return;
    const batch = this.#batches[at];
    // A refusal proves that the batch is in no log only if it was the sole attempt.
    if (batch.attempts === 1 && !batch.logged) batch.attempts = 0;
    // After a gap, any earlier batch may be the missing one.
    this.#sent = refusal.reason === "gap" ? 0 : Math.min(this.#sent, at);
    this.#holdUntilMs = retryAtMs;
  }

  /** Removes a batch that has reached apply in sequence. Returns its clients, or null if it is not the oldest pending batch. */
  take(incarnation: number, sequence: number): readonly WriteClient[] | null {
    const batch = this.#batches[0];
    if (batch === undefined || batch.incarnation !== incarnation || batch.sequence !== sequence)
      return null;
    this.#removeOldest();
    this.#appliedSequence = sequence;
    this.#onTaken?.(batch.sinceMs, batch.clients.length);
    this.#pool.release(batch.bytes);
    return batch.clients;
  }

  /**
   * A snapshot has advanced this incarnation to `sequence`. The pending batches up to there were applied, but their replies are not
   * available on this node.
   */
  jumpTo(sequence: number): void {
    while (this.#batches.length > 0 && this.#batches[0].sequence <= sequence) {
      fail(
        this.#removeOldest(),
        "UNKNOWNOUTCOME the write was applied, but this node caught up by a snapshot that does not hold its reply",
      );
    }
    this.#appliedSequence = Math.max(this.#appliedSequence, sequence);
  }

  /**
   * Fails writes that have timed out, and resends batches that may be lost. `refusal` is the error that a new write would get now. It also
   * explains the timeout of writes that were queued just before that condition arose.
   */
  tick(nowMs: number, refusal: string | null = null): void {
    const oldest = this.#batches[0];
    if (oldest === undefined) {
      if (this.#builder.count > 0 && nowMs - this.#fillingTimedFromMs >= this.#limits.timeoutMs) {
        this.#seal();
        this.#giveUpUnsent(nowMs, refusal ?? this.#untaken());
      }
      return;
    }
    if (nowMs - oldest.timedFromMs >= this.#limits.timeoutMs) {
      if (oldest.attempts > 0) this.#giveUpSent();
      this.#giveUpUnsent(nowMs, refusal ?? this.#untaken());
      return;
    }
    if (this.#sent > 0 && nowMs - this.#lastSentAtMs >= this.#patienceMs()) this.sendAllAgain();
  }

  /** Excludes time spent in slow commands from the timeouts. */
  postpone(busyMs: number, nowMs: number): void {
    this.#fillingTimedFromMs = Math.min(this.#fillingTimedFromMs + busyMs, nowMs);
    for (const batch of this.#batches) {
      batch.timedFromMs = Math.min(batch.timedFromMs + busyMs, nowMs);
    }
  }

  /** The delay before a resend. Large batches take longer to replicate and store, and a duplicate would not help. */
  #patienceMs(): number {
    return this.#limits.resendAfterMs + Math.floor(this.#sentBytes() / OUTCOME_BYTES_PER_MS);
  }

  /** Fails all pending writes, because the node is stopping. */
  failAll(): void {
    if (this.#builder.count > 0) this.#seal();
    while (this.#batches.length > 0) {
      if (this.#batches[0].attempts > 0) this.#giveUpSent();
      this.#giveUpUnsent(
        Infinity,
        "CLUSTERDOWN this node stops and no leader had taken the write; it was not applied",
      );
    }
  }

  #seal(): void {
    const origin = {
      nodeBytes: this.#nodeBytes,
      incarnation: this.incarnation,
      sequence: this.#nextSequence++,
      aclRevision: this.#fillingAclRevision,
    };
    const bytes = this.#builder.seal(origin);
    this.#pool.adopt(bytes);
    this.#queuedBytes += bytes.length;
    this.#batches.push({
      bytes,
      clients: this.#fillingClients,
      sinceMs: this.#fillingSinceMs,
      timedFromMs: this.#fillingTimedFromMs,
      mayTakeLong: this.#fillingMayTakeLong,
      incarnation: origin.incarnation,
      sequence: origin.sequence,
      attempts: 0,
      logged: false,
      placedInTerm: 0,
    });
    this.#fillingClients = [];
    this.#fillingMayTakeLong = false;
  }

  #removeOldest(): OwnBatch {
    const batch = this.#batches.shift()!;
    this.endedBatches++;
    this.#queuedBytes -= batch.bytes.length;
    if (this.#sent > 0) this.#sent--;
    return batch;
  }

  /**
   * Fails the oldest batches with UNKNOWNOUTCOME, up to the first that is certainly in no log. Later batches, sent or not, can no longer be
   * applied, because that predecessor never appears in the old incarnation.
   */
  #giveUpSent(): void {
    let open = this.#batches.findIndex((batch) => batch.attempts === 0);
    if (open < 0) open = this.#batches.length;
    for (; open > 0; open--) {
      fail(
        this.#removeOldest(),
        "UNKNOWNOUTCOME the write was sent but its outcome did not come back; it may have been applied",
      );
    }
    this.#beginIncarnation();
  }

  #untaken(): string {
    return `CLUSTERDOWN no leader took the write within ${this.#limits.timeoutMs} ms; it was not applied`;
  }

  #giveUpUnsent(nowMs: number, errorText: string): void {
    let removed = false;
    for (;;) {
      const oldest = this.#batches[0];
      if (oldest === undefined || oldest.attempts > 0) break;
      if (nowMs - oldest.timedFromMs < this.#limits.timeoutMs) break;
      removed = true;
      fail(this.#removeOldest(), errorText);
    }
    if (!removed) return;
    // A freed sequence number may be reused only if no later batch has been sent.
    if (this.#batches.some((batch) => batch.attempts > 0)) this.#beginIncarnation();
    else this.#renumber();
  }

  /** Precondition: no pending batch can still be applied under its old number. */
  #beginIncarnation(): void {
    this.incarnation++;
    this.#appliedSequence = 0;
    for (const batch of this.#batches) {
      if (batch.attempts === 0) continue;
      // Other holders may reference the bytes with the old number.
      batch.bytes = Buffer.from(batch.bytes);
      batch.attempts = 0;
      batch.logged = false;
      batch.placedInTerm = 0;
    }
    this.#renumber();
  }

  /** Renumbers the pending batches to follow the last applied one. None of them may be in any log. */
  #renumber(): void {
    let sequence = this.#appliedSequence;
    for (const batch of this.#batches) {
      sequence++;
      batch.incarnation = this.incarnation;
      batch.sequence = sequence;
      renumber(batch.bytes, batch);
    }
    this.#nextSequence = sequence + 1;
    this.#sent = 0;
  }
}

/** The minimum share, so that small writes are still pipelined while large ones fill the queue. */
export const SHARE_BYTES_MIN: number = 64 * 1024;
/** This many batches may be in flight regardless of size, which keeps the links, the disks and apply busy at the same time. */
const INFLIGHT_BATCHES_MIN = 4;
/** Large batches are resent if the cluster is slower than this (16 MiB/s). */
const OUTCOME_BYTES_PER_MS = 16 * 1024;

function fail(batch: OwnBatch, errorText: string): void {
  for (const client of batch.clients) client.writeFailed(errorText);
}
