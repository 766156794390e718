/**
 * The main loop of the log's worker thread. It drains the ring, persists the batch with one write and one fdatasync (group commit), and
 * notifies the main thread. It blocks only in system calls and `Atomics.wait`, so it never queues behind an event loop or thread pool.
 */
import type { LogPosition } from "@ferrite/raft";
import type { AtRestKeys } from "../encryption/file-envelope.ts";
import { shortageOf, type Shortage } from "../errors.ts";
import { removalSliceBytes, type UnlinkedSpace } from "../files/gradual-removal.ts";
import { PieceJoiner, appendFromBytes } from "./write-codec.ts";
import { readU64 } from "../little-endian.ts";
import { MessageKind, type LogRing } from "./log-ring.ts";
import type { Vote } from "../ports.ts";
import type { SegmentedLog } from "../log/segmented-log.ts";

/** The delay before a retry after a shortage, which means running out of disk space or file descriptors. */
export const spaceRetryMs = 200;

/** A request that bypasses writes that wait for disk space: a vote, or a ping if `vote` is null. */
export interface UrgentRequest {
  readonly id: number;
  readonly vote: Vote | null;
}

/** How the loop talks to the main thread. */
export interface LoopSignals {
  /** Signals that more messages have completed since the main thread last checked. */
  done(): void;
  space(lacks: Shortage | null): void;
  /** Dequeues the oldest urgent request. */
  takeUrgent(): UrgentRequest;
  /** Signals that an urgent request has completed. */
  answered(id: number): void;
  /** Dequeues the oldest keys that the main thread has sent. */
  takeKeys(): AtRestKeys;
  /** Signals that the first `count` rolls (requests to start a new segment) have completed. */
  rolled(count: number): void;
  nowMs(): number;
}

export class LogWorkerLoop {
  readonly #log: SegmentedLog;
  readonly #ring: LogRing;
  readonly #removed: UnlinkedSpace;
  readonly #signals: LoopSignals;
  readonly #pieces = new PieceJoiner();
  /** The number of messages taken from the ring, and (below) the number that are durable. */
  #taken = 0;
  #done = 0;
  /** The bytes taken from the ring since the last call of `#compact`. */
  #takenBytes = 0;
  #compactedIndex = 0;
  #reset: LogPosition | null = null;
  /** The number of rolls requested, and (below) the number reported as complete. */
  #rollsAsked = 0;
  #rollsDone = 0;
  #closing = false;
  #urgentTaken = 0;
  /** Votes that are not durable yet, oldest first. */
  #votes: (UrgentRequest & { readonly vote: Vote })[] = [];
  #shortage: Shortage | null = null;
  /** The earliest time for a retry during a shortage. */
  #retryAtMs = 0;
  /** Whether buffered writes are waiting for a shortage to end. */
  #blocked = false;

  /** `removed` tracks the space of removed segments that the file system of `log` has not freed yet. */
  constructor(log: SegmentedLog, ring: LogRing, removed: UnlinkedSpace, signals: LoopSignals) {
    this.#removed = removed;
    this.#log = log;
    this.#ring = ring;
    this.#signals = signals;
  }

  /** Runs until it receives a close message. Throws any fatal error of the log. */
  run(): void {
    while (!this.#closing || this.#done < this.#taken) {
      const seen = this.#ring.wakeCount();
      const mayTry = this.#shortage === null || this.#signals.nowMs() >= this.#retryAtMs;
      let lacks: Shortage | null = null;
      this.#takeUrgent();
      if (!this.#blocked) {
        this.#take();
      }
      if (mayTry || !this.#blocked) {
        lacks = this.#carryOut();
      }
      lacks = this.#keepVotes() ?? this.#compact() ?? lacks;
      if (mayTry && lacks === null) {
        lacks = this.#lackAfterCompaction(() => this.#log.prepare());
        this.#noteRolls();
      }
      this.#noteShortage(mayTry, lacks);
      if (lacks !== null && this.#ring.closeRequested()) {
        // Close despite the shortage. The pending writes were never acknowledged, so they can be dropped.
        break;
      }
      // Rolls and compactions continue without new writes. During a shortage, they wait as writes do.
      const goesOn = (this.#log.isRolling || this.#isCompacting()) && this.#shortage === null;
      const isIdle = (this.#blocked || this.#ring.isEmpty()) && !goesOn;
      if (!this.#closing && isIdle && this.#ring.wakeCount() === seen) {
        this.#ring.sleep(seen, this.#shortage === null ? Infinity : this.#untilRetryMs());
      }
    }
    this.#log.close();
  }

  /** Takes messages until the ring is empty, or up to a reset or close, which must wait for earlier writes. */
  #take(): void {
    while (this.#reset === null && !this.#closing) {
      const message = this.#ring.peek();
      if (message === null) {
        return;
      }
      this.#takeOne(message.kind, message.payload);
      this.#takenBytes += message.payload.length;
      this.#ring.release(message.payload.length);
      this.#taken += 1;
    }
  }

  #takeOne(kind: MessageKind, payload: Uint8Array): void {
    switch (kind) {
      case MessageKind.write:
        appendFromBytes(this.#log, payload);
        return;
      case MessageKind.piece: {
        const write = this.#pieces.take(payload);
        if (write !== null) appendFromBytes(this.#log, write);
        return;
      }
      case MessageKind.reset:
        this.#reset = { index: readU64(payload, 0), term: readU64(payload, 8) };
        return;
      case MessageKind.useKeys:
        this.#log.useKeys(this.#signals.takeKeys());
        return;
      case MessageKind.roll:
        this.#rollsAsked += 1;
        this.#log.roll();
        return;
      case MessageKind.close:
        this.#closing = true;
        return;
      case MessageKind.skip:
        return;
    }
  }

  /** Responds to pings immediately, and queues votes. */
  #takeUrgent(): void {
    while (this.#urgentTaken !== this.#ring.urgentCount()) {
      this.#urgentTaken = (this.#urgentTaken + 1) | 0;
      const { id, vote } = this.#signals.takeUrgent();
      if (vote === null) {
        this.#signals.answered(id);
      } else {
        this.#votes.push({ id, vote });
      }
    }
  }

  /** Persists the newest queued vote, which supersedes the others. Returns the shortage that prevented it, if any. */
  #keepVotes(): Shortage | null {
    const last = this.#votes.at(-1);
    if (last === undefined) {
      return null;
    }
    let isKept = false;
    const lacks = this.#lackOf(() => {
      isKept = this.#log.keepVote(last.vote);
    });
    if (lacks !== null) {
      return lacks;
    }
    for (const { id } of isKept ? this.#votes : []) {
      this.#signals.answered(id);
    }
    this.#votes = [];
    return null;
  }

  /** Makes the buffered messages durable. Returns the shortage that prevented it, if any. */
  #carryOut(): Shortage | null {
    if (this.#done === this.#taken) {
      return null;
    }
    const lacks = this.#lackAfterCompaction(() => {
      this.#log.sync();
      if (this.#reset !== null) {
        this.#log.reset(this.#reset);
        this.#reset = null;
      }
    });
    this.#blocked = lacks !== null;
    if (lacks !== null) {
      return lacks;
    }
    this.#done = this.#taken;
    if (this.#ring.announceDone(this.#done)) {
      this.#signals.done();
    }
    return null;
  }

  #isCompacting(): boolean {
    return this.#removed.leftBytes > 0 || this.#ring.compactionIndex() > this.#compactedIndex;
  }

  /**
   * Frees as much space as was written since the last call, plus `removalSliceBytes`, so that no write waits for a
   * whole compaction and the log cannot outgrow it. During a shortage or a close, it frees everything. Returns any
   * shortage, because some file systems need space to delete.
   */
  #compact(): Shortage | null {
    const takenBytes = this.#takenBytes;
    this.#takenBytes = 0;
    if (!this.#isCompacting()) {
      return null;
    }
    const isUrgent = this.#shortage !== null || this.#closing;
    const lacks = this.#lackOf(() =>
      this.#free(isUrgent ? Infinity : removalSliceBytes + takenBytes),
    );
    if (lacks === null) {
      // The freed space may have ended the shortage, so retry immediately.
      this.#retryAtMs = 0;
    }
    return lacks;
  }

  #free(bytesMax: number): void {
    const index = this.#ring.compactionIndex();
    let dueBytes = bytesMax - this.#removed.free(bytesMax);
    while (dueBytes > 0 && index > this.#compactedIndex) {
      if (this.#log.compactOldest(index)) {
        dueBytes -= this.#removed.free(dueBytes);
      } else {
        this.#compactedIndex = index;
      }
    }
  }

  /** Any new segment completes the pending rolls, whatever caused it to start. */
  #noteRolls(): void {
    if (this.#rollsDone < this.#rollsAsked && !this.#log.isRolling) {
      this.#rollsDone = this.#rollsAsked;
      this.#signals.rolled(this.#rollsDone);
    }
  }

  /** Runs `action`. On a shortage, it finishes any pending compaction and tries once more. */
  #lackAfterCompaction(action: () => void): Shortage | null {
    const lacks = this.#lackOf(action);
    if (lacks === null || !this.#isCompacting()) {
      return lacks;
    }
    return this.#lackOf(() => this.#free(Infinity)) ?? this.#lackOf(action);
  }

  /** Runs `action`, and returns the shortage that it hit, or null on success. */
  #lackOf(action: () => void): Shortage | null {
    try {
      action();
      return null;
    } catch (error) {
      const shortage = shortageOf(error);
      if (shortage === null) {
        throw error;
      }
      return shortage;
    }
  }

  #noteShortage(tried: boolean, lacks: Shortage | null): void {
    if (lacks !== null) {
      this.#retryAtMs = this.#signals.nowMs() + spaceRetryMs;
    }
    const shortage = lacks ?? (tried ? null : this.#shortage);
    if (shortage !== this.#shortage) {
      this.#shortage = shortage;
      this.#signals.space(shortage);
    }
  }

  #untilRetryMs(): number {
    return Math.max(1, this.#retryAtMs - this.#signals.nowMs());
  }
}
