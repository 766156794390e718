/**
 * Tracks which missing values are being computed (FETCH_OR_COMPUTE). This is replicated state, so only one client in
 * the cluster computes a value. A client may fail unnoticed, so its claim expires after `COMPUTE_MS` and passes to the
 * next client that asks.
 */

import type { Journal, Restorable } from "@ferrite/storage";

/** The lifetime of a claim, and the longest time that other clients wait for the value. */
export const COMPUTE_MS = 30_000;
/** The limit for the total size of claimed keys. Beyond it, several clients may compute the same value. */
export const COMPUTED_KEYS_BYTES_MAX: number = 1024 * 1024;

interface Computation {
  readonly untilMs: number;
  /** The error that the computing client reported, or null. */
  readonly errorText: string | null;
}

/** `key` is a name made by `nameIn`. */
export type ComputationRecord = readonly [key: string, untilMs: number, errorText: string | null];

export class Computations implements Restorable {
  /** Ordered by expiry. */
  #byKey: Map<string, Computation> = new Map();
  #usedBytes = 0;
  readonly #journal: Journal | undefined;

  constructor(journal?: Journal) {
    this.#journal = journal;
  }

  capture(): () => void {
    const records = this.record();
    return () => this.restore(records);
  }

  /** Claims `key` for the requesting client. Returns false if another client holds the claim. */
  begin(key: string, nowMs: number): boolean {
    const present = this.#byKey.get(key);
    if (present?.errorText === null && present.untilMs > nowMs) return false;
    this.#forgetEnded(nowMs);
    if (this.#usedBytes + key.length <= COMPUTED_KEYS_BYTES_MAX) {
      this.#set(key, { untilMs: nowMs + COMPUTE_MS, errorText: null });
    }
    return true;
  }

  /** Releases the claim on `key`. */
  end(key: string): void {
    this.#journal?.preserve(this);
    if (this.#byKey.delete(key)) this.#usedBytes -= key.length;
  }

  /** Records the error for waiting clients. Returns false if no computation is in progress. */
  fail(key: string, errorText: string, nowMs: number): boolean {
    if (this.#byKey.get(key)?.errorText !== null) return false;
    this.#set(key, { untilMs: nowMs + COMPUTE_MS, errorText });
    return true;
  }

  /** Whether the claim is released or has expired. */
  isOver(key: string, nowMs: number): boolean {
    const present = this.#byKey.get(key);
    return present === undefined || present.untilMs <= nowMs;
  }

  errorOf(key: string): string | null {
    return this.#byKey.get(key)?.errorText ?? null;
  }

  /** Returns the state for a snapshot, or null if it is empty. */
  record(): readonly ComputationRecord[] | null {
    if (this.#byKey.size === 0) return null;
    return [...this.#byKey].map(([key, { untilMs, errorText }]) => [key, untilMs, errorText]);
  }

  /** @throws TypeError if the records are malformed */
  restore(records: readonly ComputationRecord[] | null): void {
    this.#byKey = new Map();
    this.#usedBytes = 0;
    for (const [key, untilMs, errorText] of records ?? []) this.#set(key, { untilMs, errorText });
  }

  #set(key: string, computation: Computation): void {
    this.end(key);
    this.#byKey.set(key, computation);
    this.#usedBytes += key.length;
  }

  #forgetEnded(nowMs: number): void {
    for (const [key, { untilMs }] of this.#byKey) {
      if (untilMs > nowMs) return;
      this.end(key);
    }
  }
}
