/**
 * What the log's worker thread does: take everything that waits in the ring, make it durable with one write and one
 * fdatasync (group commit), say so, again. It blocks in system calls and in `Atomics.wait` only: no event loop, no
 * thread pool, nobody to queue behind.
 */
import type { AtRestKeys } from "../encryption/at-rest-keys.ts";
import { shortageOf } from "../errors.ts";
import type { Shortage } from "../errors.ts";
import { removalSliceBytes } from "../files/gradual-removal.ts";
import type { RemovedRoom } from "../files/gradual-removal.ts";
import { PieceJoiner } from "./large-write.ts";
import { readU64 } from "../little-endian.ts";
import { MessageKind } from "./log-ring.ts";
import type { LogRing } from "./log-ring.ts";
import type { Vote } from "../ports.ts";
import type { SegmentedLog } from "../log/segmented-log.ts";
import { appendFromBytes } from "./write-codec.ts";

/** How long it waits before it tries again what there was no room or no open file for. */
export const spaceRetryMs = 200;

/** What is not to wait behind writes that wait for room: a vote, or null to ask whether the worker answers. */
export interface UrgentRequest {
  readonly id: number;
  readonly vote: Vote | null;
}

/** How the loop talks to the main thread. */
export interface LoopSignals {
  /** Messages became done since the main thread looked last. */
  done(): void;
  space(lacks: Shortage | null): void;
  /** The oldest urgent request that was not taken yet. */
  takeUrgent(): UrgentRequest;
  /** An urgent request is carried out. */
  answered(id: number): void;
  /** The keys that were sent first and not taken yet. */
  takeKeys(): AtRestKeys;
  /** The first `count` rolls that were asked for are carried out. */
  rolled(count: number): void;
  nowMs(): number;
}

interface Position {
  readonly index: number;
  readonly term: number;
}

export class LogWorkerLoop {
  readonly #log: SegmentedLog;
  readonly #ring: LogRing;
  readonly #removed: RemovedRoom;
  readonly #signals: LoopSignals;
  readonly #pieces = new PieceJoiner();
  /** Messages taken from the ring, and those of them that are carried out durably. */
  #taken = 0;
  #done = 0;
  /** Bytes taken from the ring since the last slice of a compaction was due. */
  #takenBytes = 0;
  #compactedIndex = 0;
  #reset: Position | null = null;
  /** Rolls that were asked for, and those that were told to be done. */
  #rollsAsked = 0;
  #rollsDone = 0;
  #closing = false;
  #urgentTaken = 0;
  /** Votes that are not durable yet, oldest first. */
  #votes: (UrgentRequest & { readonly vote: Vote })[] = [];
  #shortage: Shortage | null = null;
  /** While something is short: not before this time is it asked for again. */
  #retryAtMs = 0;
  /** Writes that were taken wait for space. */
  #blocked = false;

  /** `removed`: what the file system of `log` has not given back yet of the segments that it removed. */
  constructor(log: SegmentedLog, ring: LogRing, removed: RemovedRoom, signals: LoopSignals) {
    this.#removed = removed;
    this.#log = log;
    this.#ring = ring;
    this.#signals = signals;
  }

  /** Runs until it is told to close. Throws what stopped the log. */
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
        // There is no room for what was submitted last: it was never acknowledged, and nobody waits for it any more.
        break;
      }
      // A roll and a compaction go on without writes; on a full disk they wait as writes do.
      const goesOn = (this.#log.isRolling || this.#isCompacting()) && this.#shortage === null;
      const isIdle = (this.#blocked || this.#ring.isEmpty()) && !goesOn;
      if (!this.#closing && isIdle && this.#ring.wakeCount() === seen) {
        this.#ring.sleep(seen, this.#shortage === null ? Infinity : this.#untilRetryMs());
      }
    }
    this.#log.close();
  }

  /** Takes messages up to the first that has to wait for those before it. */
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
      case MessageKind.piece:
        this.#takePiece(payload);
        return;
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

  #takePiece(piece: Uint8Array): void {
    const write = this.#pieces.take(piece);
    if (write !== null) {
      appendFromBytes(this.#log, write);
    }
  }

  /** Answers at once what only asks. */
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

  /** The last vote is the one that counts. Returns what is missing for it. */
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

  /** Makes what was taken durable. Returns what is missing for it. */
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
   * Gives back a slice more than was written since the last call, so that no write waits for all and the log can not outgrow it; on
   * a full disk and at the end, all. Returns what is missing for it: some file systems need room for that, too.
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
      // What was removed may be the room that was missing.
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

  /** A roll is over when the next segment has begun, whatever made it begin. */
  #noteRolls(): void {
    if (this.#rollsDone < this.#rollsAsked && !this.#log.isRolling) {
      this.#rollsDone = this.#rollsAsked;
      this.#signals.rolled(this.#rollsDone);
    }
  }

  /** The disk is not full while a compaction still has room to give back. */
  #lackAfterCompaction(action: () => void): Shortage | null {
    const lacks = this.#lackOf(action);
    if (lacks === null || !this.#isCompacting()) {
      return lacks;
    }
    return this.#lackOf(() => this.#free(Infinity)) ?? this.#lackOf(action);
  }

  /** Null when the action was carried out, else what is missing for it. */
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
