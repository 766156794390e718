/**
 * Maps each value to a `Map` key (its identity), so that equal values get the same key and different values get
 * different keys.
 */
import type { Meter } from "./meter.ts";
import { bytesOf, isList, VALUE_BYTES, type Value } from "./values.ts";

/** V8 hashes a string of more than 16,383 characters by its length alone, so a map of such keys would take quadratic time. */
const CHUNK_LENGTH = 8192;
const BYTE_NS = 6;

export type Identity = string | number | null;

export class Identities {
  readonly #meter: Meter;
  readonly #chunkIds = new Map<string, number>();

  constructor(meter: Meter) {
    this.#meter = meter;
  }

  of(value: Value): Identity {
    this.#meter.work(bytesOf(value) * BYTE_NS);
    if (!isList(value) && (typeof value !== "string" || value.length <= CHUNK_LENGTH)) return value;
    let text = encoded(value);
    this.#meter.allocate(text.length);
    while (text.length > CHUNK_LENGTH) text = this.#shortened(text);
    // The prefix is outside latin1, so the result cannot equal a short string, which is its own identity.
    return `\u0100${text}`;
  }

  /** Replaces each chunk by a number. */
  #shortened(text: string): string {
    let ids = "#";
    for (let at = 0; at < text.length; at += CHUNK_LENGTH) {
      const chunk = text.slice(at, at + CHUNK_LENGTH);
      if (!this.#chunkIds.has(chunk)) {
        this.#meter.hold(2 * VALUE_BYTES + chunk.length);
        this.#chunkIds.set(chunk, this.#chunkIds.size);
      }
      ids += `${this.#chunkIds.get(chunk)},`;
    }
    return ids;
  }
}

function encoded(value: Value): string {
  if (isList(value)) return `[${value.map(encoded).join("")}]`;
  return typeof value === "string" ? `${value.length}:${value}` : `${value};`;
}
