/**
 * Detects disk stalls. A hung disk returns no error, so a leader would keep sending heartbeats without being able to persist
 * anything. This class wraps the log writer and times the oldest pending write.
 *
 * Each tick counts for at most `tickMsMax`. After a process pause (SIGSTOP, suspension), disk completions are merely unread and must not
 * look like a stall.
 *
 * A large value can take a slow disk longer than the timeout, which would depose every leader in turn. Each write therefore gets extra time
 * for its own bytes and those queued before it.
 */
import type { Index, Term, LogPosition } from "@ferrite/raft";
import type { LogWrite, LogWriter, Vote } from "@ferrite/storage";
import type { ReplicaLimits } from "../options.ts";

export interface DiskStallFacts {
  /** How long the oldest unfinished write has waited, if that counts as a stall; otherwise null. */
  readonly stalledMs: number | null;
  /** The number of stalls since startup, including a current one. */
  readonly stalls: number;
}

export interface DiskFacts extends DiskStallFacts {
  /** The number of corrupt regions that were found at startup, or are not repaired yet. */
  readonly damages: number;
  /** Where the log ended before the corruption; null once it reaches that position again. */
  readonly missingUpTo: LogPosition | null;
}

export interface DiskWatchOptions {
  /** A write that waits longer than this is a stall. */
  readonly stallTimeoutMs: number;
  readonly tickMsMax: number;
  monotonicMs(): number;
}

/** A stall takes at least this many ticks, however long the process was paused. */
const STALL_TICKS_MIN = 4;

/** A disk that writes 20 MB/s counts as slow, not stalled. */
const SLOW_DISK_BYTES_PER_MS = 20_000;

interface PendingWrite {
  /** In the watch's own time, `#ownMs`. */
  handedOverMs: number;
  readonly sizeBytes: number;
  /** The time that a slow disk needs for this write and those queued before it. */
  readonly writingMs: number;
}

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
  isFull = false;
  isStalled = false;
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

  /** A full disk is not a stall: its writes wait for free space, not for the device (disk-step-downs.ts). */
  diskFull(full: boolean): void {
    this.isFull = full;
    if (!full) for (const write of this.#pending) write.handedOverMs = this.#ownMs;
  }

  /** Returns whether a stall has begun or ended since the last tick. */
  tick(): "begun" | "ended" | null {
    const nowMs = this.#options.monotonicMs();
    this.#ownMs += Math.min(nowMs - this.#lastTickMs, this.#options.tickMsMax);
    this.#lastTickMs = nowMs;
    const writingMs = this.#pending[0]?.writingMs ?? 0;
    const isStalled = this.#waitedMs() > this.#options.stallTimeoutMs + writingMs;
    if (isStalled === this.isStalled) return null;
    this.isStalled = isStalled;
    if (!isStalled) return "ended";
    this.#stalls++;
    return "begun";
  }

  get isIdle(): boolean {
    return this.#pending.length === 0;
  }

  get facts(): DiskStallFacts {
    return { stalledMs: this.isStalled ? this.#waitedMs() : null, stalls: this.#stalls };
  }

  #handOver(sizeBytes: number): void {
    // The time since the last tick, which can be long on an idle node, must not count against this write.
    if (this.isIdle) this.#lastTickMs = this.#options.monotonicMs();
    this.#pendingBytes += sizeBytes;
    const writingMs = Math.floor(this.#pendingBytes / SLOW_DISK_BYTES_PER_MS);
    this.#pending.push({ handedOverMs: this.#ownMs, sizeBytes, writingMs });
  }

  /** The oldest write is durable. */
  #taken(): void {
    this.#pendingBytes -= this.#pending.shift()?.sizeBytes ?? 0;
  }

  /** How long the oldest pending write has waited, or 0. */
  #waitedMs(): number {
    const oldest = this.#pending[0];
    return oldest === undefined || this.isFull ? 0 : this.#ownMs - oldest.handedOverMs;
  }
}
