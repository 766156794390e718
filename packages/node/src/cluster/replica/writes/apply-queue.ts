/**
 * Committed entries that wait to be applied. Each round (pass of the replica's loop) applies a bounded amount, so that
 * the event loop stays responsive.
 */
import type { Entry, Index } from "@ferrite/raft";
import type {
  ApplyListener,
  ApplyTimeSlice,
} from "../../../engine/state-machine/apply-listener.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { SafeMode } from "../safe-mode/safe-mode.ts";
import type { EntryGate } from "../tiering/entry-gate.ts";
import { mayChangeUsers } from "../users/pending-changes.ts";

/** Applied entries are removed from the array in bulk, once they reach either limit. */
const APPLIED_KEPT_MAX = 1024;
const APPLIED_KEPT_BYTES_MAX = 8 * 1024 * 1024;

/** The limits of apply in one round. */
export interface ApplyBudget {
  readonly recordsMax: number;
  /** A time limit is needed too, because the cost of commands differs by a factor of a hundred. */
  readonly msMax: number;
  monotonicMs(): number;
}

/** The clock is checked once per this many commands. */
const RECORDS_UNWATCHED = 4;
/** The clock is checked after each of the first commands of a round, so that pipelined slow ones run one per round. */
const FIRST_RECORDS_WATCHED = 16;

export class ApplyQueue implements ApplyTimeSlice {
  /** The data size of the unapplied entries. */
  waitingBytes = 0;
  #passedBytes = 0;
  #entries: Entry[] = [];
  /** The array position of the next entry to apply. */
  #at = 0;
  #budget: ApplyBudget | null = null;
  #recordsLeft = 0;
  #endMs = 0;
  /** Guards against re-entry from client callbacks during apply. It stays true if apply throws, so that nothing more is applied. */
  isApplying = false;
  /** `finish` was called during apply, so the current entry must run to its end without a pause. */
  #isAwaited = false;
  /** No waiting entry up to this index can change the users. */
  #usersKeptIndex: Index = 0;

  /** The next entry waits while the members vote on skipping one of its commands, which has crashed a node (safe-mode/), or for its cold values. */
  isHeld = false;
  readonly #safeMode: SafeMode | undefined;
  readonly #gate: EntryGate | undefined;

  constructor(safeMode?: SafeMode, gate?: EntryGate) {
    this.#gate = gate;
    this.#safeMode = safeMode;
  }

  get isEmpty(): boolean {
    return this.#at === this.#entries.length;
  }

  push(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#entries.push(entry);
      this.waitingBytes += entry.data.length;
    }
  }

  /** Whether the entry at `index` waits here, and neither it nor a waiting one before it can change the users. */
  keepsUsersThrough(index: Index): boolean {
    for (let at = this.#at; at < this.#entries.length; at++) {
      const entry = this.#entries[at];
      if (entry.index > this.#usersKeptIndex) {
        if (mayChangeUsers(entry)) return false;
        this.#usersKeptIndex = entry.index;
      }
      if (entry.index === index) return true;
    }
    return false;
  }

  /** Applies entries until the budget is used up, which may be in the middle of one. */
  apply(machine: StateMachine, listener: ApplyListener, budget: ApplyBudget): void {
    if (this.isEmpty) return;
    this.#budget = budget;
    this.#recordsLeft = budget.recordsMax;
    this.#endMs = budget.monotonicMs() + budget.msMax;
    // A snapshot begins only between entries, so the round ends there. Otherwise it might always find apply waiting within one.
    if (machine.awaited !== null) return this.#applyNext(machine, listener, this);
    do this.#applyNext(machine, listener, this);
    while (
      !machine.isWithinEntry &&
      !this.isEmpty &&
      !this.isHeld &&
      this.#recordsLeft > 0 &&
      budget.monotonicMs() < this.#endMs
    );
  }

  /** Finishes a partly applied entry, unless it awaits a cold value. If called during apply, it only keeps the current entry from pausing. */
  finish(machine: StateMachine, listener: ApplyListener): void {
    if (this.isApplying) this.#isAwaited = true;
    else if (machine.isWithinEntry) this.#applyNext(machine, listener, null);
  }

  /** Called after each command. */
  isOver(): boolean {
    const left = --this.#recordsLeft;
    if (this.#isAwaited) return false;
    if (left <= 0) return true;
    const budget = this.#budget!;
    const isWatched =
      left % RECORDS_UNWATCHED === 0 || budget.recordsMax - left <= FIRST_RECORDS_WATCHED;
    return isWatched && budget.monotonicMs() >= this.#endMs;
  }

  /** Discards the queue, because a snapshot that contains its entries replaces the state. */
  clear(): void {
    this.#gate?.passed();
    this.#entries = [];
    this.waitingBytes = this.#passedBytes = 0;
    this.#at = 0;
  }

  #applyNext(
    machine: StateMachine,
    listener: ApplyListener,
    throttle: ApplyTimeSlice | null,
  ): void {
    const stored = this.#entries[this.#at];
    const entry = this.#safeMode === undefined ? stored : this.#safeMode.admit(stored);
    this.isHeld =
      entry === null ||
      ((!machine.isWithinEntry || machine.awaited !== null) &&
        this.#gate?.admits(entry, machine, this.#safeMode) === false);
    if (entry === null || this.isHeld) return;
    this.isApplying = true;
    machine.apply(entry, listener, throttle);
    this.isApplying = false;
    if (!machine.isWithinEntry) this.#passOne();
  }

  #passOne(): void {
    this.#gate?.passed();
    this.#isAwaited = false;
    const { length } = this.#entries[this.#at++].data;
    this.waitingBytes -= length;
    this.#passedBytes += length;
    const isLittle = this.#at < APPLIED_KEPT_MAX && this.#passedBytes < APPLIED_KEPT_BYTES_MAX;
    if (isLittle && !this.isEmpty) return;
    this.#passedBytes = 0;
    this.#entries = this.#entries.slice(this.#at);
    this.#at = 0;
  }
}
