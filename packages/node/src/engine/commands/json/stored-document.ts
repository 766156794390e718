/** A JSON document in the keyspace is its compact text. */
import { ValueType, type ByteRange, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { STEP_NS, type Charge } from "../../json/limits.ts";
import type { BudgetView } from "../views/budget-view.ts";

/** The returned view is valid until the keyspace changes. */
export function storedText(keyspace: KeyspaceApi, ref: EntryRef): Buffer {
  const start = keyspace.valueStart(ref);
  return keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref));
}

/** The key must hold a document or nothing. It keeps its expiry. */
export function storeText(
  keyspace: KeyspaceApi,
  key: ByteRange,
  text: Buffer,
  nowMs: number,
): void {
  const old = keyspace.find(key.buffer, key.start, key.end, nowMs);
  const ref =
    old === 0
      ? keyspace.sketches.make(key, ValueType.Json, text.length, nowMs)
      : keyspace.sketches.resize(old, text.length);
  text.copy(keyspace.valueBuffer(ref), keyspace.valueStart(ref));
}

/** A call of the budget costs more than a step, so charges are collected up to these amounts. */
const UNCHARGED_STEPS_MAX = 1024;
const UNCHARGED_BYTES_MAX = 64 * 1024;

/** Passes the charges of parsing, selecting and printing on to the request's budget. */
export class Meter {
  readonly #budget: BudgetView | undefined;
  /** Negative while the declared cost is not used up. */
  #steps = 0;
  #bytes = 0;

  constructor(budget: BudgetView | undefined) {
    this.#budget = budget;
  }

  readonly charge: Charge = (steps, bytes = 0) => {
    this.#steps += steps;
    this.#bytes += bytes;
    if (this.#steps > UNCHARGED_STEPS_MAX || this.#bytes > UNCHARGED_BYTES_MAX) this.flush();
  };

  /** Records work that the command's declared cost has paid for. */
  credit(workNs: number): void {
    this.#steps -= workNs / STEP_NS;
  }

  /** Must precede the first change of the keyspace. */
  flush(): void {
    this.#budget?.require(Math.ceil(Math.max(this.#steps, 0) * STEP_NS), this.#bytes);
    this.#steps = Math.min(this.#steps, 0);
    this.#bytes = 0;
  }
}
