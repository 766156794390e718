/**
 * Measures the memory that a script holds. The result depends only on Lua values, never on V8's heap, so it is the same
 * on every node. A collection also replaces each string by a copy, which makes the measure true: in V8, a substring keeps
 * its whole parent alive, and a concatenation has a node for each piece.
 */
import { ENTRY_BYTES, HEAP_FACTOR } from "./meter.ts";
import { SCRIPT_IDENTITIES, type LuaValue, type Traceable, type Tracer } from "./value.ts";

export interface CollectionLimits {
  /** The collection gives up beyond either of these. */
  readonly bytesMax: number;
  readonly workMax: number;
  /** Receives the length of each string that a copy has replaced. */
  readonly replaced: (bytes: number) => void;
}

/** V8 stores shorter strings flat. */
const INDIRECT_LENGTH_MIN = 13;
/** Equal strings of at least this length are merged and count once. Shorter ones count once for each reference. */
const MERGED_LENGTH_MIN = 128;
const RECENT_STRINGS = 2 ** 16;
const SAMPLES = 16;
/** Costs in steps. */
const START_WORK = 8192;
const OBJECT_WORK = 3;
const STRING_WORK = 6;

let lastMark = 0;

/** An equal string that refers to no other. */
export function flatCopy(text: string): string {
  return text.length < INDIRECT_LENGTH_MIN ? text : [text[0], text.slice(1)].join("");
}

export class Collection implements Tracer {
  bytes = 0;
  work: number = START_WORK;
  readonly #limits: CollectionLimits;
  readonly #mark = ++lastMark;
  readonly #pending: Traceable[] = [];
  /** Copies by their fingerprint. A `Map` would take quadratic time, because V8 hashes only the length of a long string. */
  readonly #recent: string[] = Array<string>(RECENT_STRINGS).fill("");

  constructor(limits: CollectionLimits) {
    this.#limits = limits;
  }

  /** Visits everything that the reported roots refer to. Returns false if it gave up. */
  finish(): boolean {
    while (this.#pending.length > 0 && this.#isWithinLimits()) this.#pending.pop()!.trace(this);
    return this.#isWithinLimits();
  }

  addBytes(bytes: number): void {
    this.bytes += bytes;
  }

  addObject(bytes: number): void {
    this.bytes += bytes * HEAP_FACTOR;
    this.work += OBJECT_WORK + (bytes >>> 5);
  }

  reach(object: Traceable): void {
    if (object.mark === this.#mark) return;
    object.mark = this.#mark;
    this.#pending.push(object);
  }

  reachValues(values: LuaValue[], end: number = values.length): void {
    for (let at = 0; at < end; at++) {
      const value = values[at];
      if (typeof value === "string") {
        if (!this.#isWithinLimits()) return;
        values[at] = this.#keep(value);
      } else if (typeof value === "object") {
        // The libraries belong to no script. A cached chunk counts, because its identity differs between nodes.
        if (value.identity >= SCRIPT_IDENTITIES || value.isCompiled) this.reach(value);
      }
    }
  }

  #isWithinLimits(): boolean {
    return this.bytes <= this.#limits.bytesMax && this.work <= this.#limits.workMax;
  }

  #keep(text: string): string {
    const { length } = text;
    if (length < MERGED_LENGTH_MIN) return this.#copy(text);
    const slot = fingerprint(text) % RECENT_STRINGS;
    const known = this.#recent[slot];
    this.work += STRING_WORK + (known.length === length ? length >>> 8 : 0);
    if (known !== text) this.#recent[slot] = this.#copy(text);
    return this.#recent[slot];
  }

  #copy(text: string): string {
    const { length } = text;
    this.bytes += ENTRY_BYTES + length;
    if (length < INDIRECT_LENGTH_MIN) return text;
    this.work += STRING_WORK + (length >>> 6);
    this.#limits.replaced(length);
    return flatCopy(text);
  }
}

/** Hashes the length, both ends and some bytes in between. */
function fingerprint(text: string): number {
  const { length } = text;
  const stride = Math.floor(length / SAMPLES);
  let hash = length;
  for (let at = 0; at < SAMPLES; at++) {
    const ends = (text.charCodeAt(at) << 8) | text.charCodeAt(length - 1 - at);
    hash = Math.imul(hash ^ (ends << 8) ^ text.charCodeAt(at * stride), 0x9e_37_79_b1);
    hash ^= hash >>> 15;
  }
  return hash >>> 0;
}
