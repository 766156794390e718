/**
 * Whether the disk still answers (R50). A disk that hangs does not fail: heartbeats go on, and a leader would keep an
 * office in which it can promise nothing any more. The watch stands between the replica and its log, knows how long the
 * oldest write has been waiting, and says when that is too long and when it is over.
 *
 * Time is counted by ticks, each of them worth no more than `tickMsMax`: after a pause of the whole process (SIGSTOP, a
 * machine that sleeps) the answers of the disk are there and only not looked at yet; that must not look like a stall.
 *
 * A large value takes a slow disk longer than the timeout, and every leader would give up its office over it. So a write
 * has the time besides in which such a disk takes its bytes and those before it.
 */
import type { Index, Term } from "@ferrite/raft";
import type { LogWrite, LogWriter, Vote } from "@ferrite/storage";
import type { DiskAnswers } from "../../../engine/commands/views/disk-facts.ts";
import type { ReplicaLimits } from "../options.ts";

export interface DiskWatchOptions {
  /** A write that waits longer than this is a stall. */
  readonly stallTimeoutMs: number;
  /** What one tick counts for at most. */
  readonly tickMsMax: number;
  /** The time now. Its steps may be long or short, but never negative. */
  monotonicMs(): number;
}

/** How many parts of the stall timeout one tick may count for, however long the process was held up. */
const STALL_TICKS_MIN = 4;

/** A disk that takes this much is slow, and does not hang: 20 MB a second. */
const SLOW_DISK_BYTES_PER_MS = 20_000;

/** A write on its way. */
interface PendingWrite {
  /** By the watch's own time. */
  handedOverMs: number;
  readonly sizeBytes: number;
  /** What a slow disk takes for it and for what was on its way before it. */
  readonly writingMs: number;
}

/** When the disk counts as one that hangs. */
export function diskWatchOptions(
  limits: ReplicaLimits,
  monotonicMs: () => number,
): DiskWatchOptions {
  const stallTimeoutMs = limits.diskStallTimeoutMs || limits.electionTimeoutMs;
  return { stallTimeoutMs, tickMsMax: stallTimeoutMs / STALL_TICKS_MIN, monotonicMs };
}

export class DiskWatch implements LogWriter {
  readonly #log: LogWriter;
  readonly #options: DiskWatchOptions;
  /** Oldest first. */
  readonly #pending: PendingWrite[] = [];
  #pendingBytes = 0;
  #ownMs = 0;
  #lastTickMs: number;
  #isFull = false;
  #isStalled = false;
  #stalls = 0;

  constructor(log: LogWriter, options: DiskWatchOptions) {
    this.#log = log;
    this.#options = options;
    this.#lastTickMs = options.monotonicMs();
  }

  submit(write: LogWrite, onDurable: () => void): void {
    this.#handOver(write.entries.reduce((sum, { data }) => sum + data.length, 0));
    this.#log.submit(write, () => {
      this.#taken();
      onDurable();
    });
  }

  keepVote(vote: Vote, onKept: () => void): void {
    this.#log.keepVote(vote, onKept);
  }

  reset(position: { readonly index: Index; readonly term: Term }, onDurable: () => void): void {
    this.#handOver(0);
    this.#log.reset(position, () => {
      this.#taken();
      onDurable();
    });
  }

  compact(index: Index): void {
    this.#log.compact(index);
  }

  close(onClosed: () => void): void {
    this.#log.close(onClosed);
  }

  /** A full disk answers: writes wait for room, not for the device (disk-full-step-down.ts). */
  diskFull(full: boolean): void {
    this.#isFull = full;
    if (!full) for (const write of this.#pending) write.handedOverMs = this.#ownMs;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  /** Time has passed. Says what has changed: a stall has begun or ended. */
  tick(): "begun" | "ended" | null {
    const nowMs = this.#options.monotonicMs();
    this.#ownMs += Math.min(nowMs - this.#lastTickMs, this.#options.tickMsMax);
    this.#lastTickMs = nowMs;
    const writingMs = this.#pending[0]?.writingMs ?? 0;
    const isStalled = this.#waitedMs() > this.#options.stallTimeoutMs + writingMs;
    if (isStalled === this.#isStalled) return null;
    this.#isStalled = isStalled;
    if (!isStalled) return "ended";
    this.#stalls++;
    return "begun";
  }

  /** Nothing is on its way to the disk. */
  get isIdle(): boolean {
    return this.#pending.length === 0;
  }

  get isStalled(): boolean {
    return this.#isStalled;
  }

  get answers(): DiskAnswers {
    return { stalledMs: this.#isStalled ? this.#waitedMs() : null, stalls: this.#stalls };
  }

  #handOver(sizeBytes: number): void {
    // The time since the last tick, which may be long when there was nothing to do, is not this write's.
    if (this.isIdle) this.#lastTickMs = this.#options.monotonicMs();
    this.#pendingBytes += sizeBytes;
    const writingMs = Math.floor(this.#pendingBytes / SLOW_DISK_BYTES_PER_MS);
    this.#pending.push({ handedOverMs: this.#ownMs, sizeBytes, writingMs });
  }

  /** The oldest write is on the disk. */
  #taken(): void {
    this.#pendingBytes -= this.#pending.shift()?.sizeBytes ?? 0;
  }

  /** Of the oldest unfinished write; 0 when nothing waits. */
  #waitedMs(): number {
    const oldest = this.#pending[0];
    return oldest === undefined || this.#isFull ? 0 : this.#ownMs - oldest.handedOverMs;
  }
}
