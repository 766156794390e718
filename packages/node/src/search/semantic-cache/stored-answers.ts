/** Answers as the keyspace has them now. Bytes are valid until it changes. */
import { ValueType, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { ShardsView } from "../../engine/commands/views/shards-view.ts";
import { byteString, writeByteString } from "../../engine/resp/byte-strings.ts";
import { ANSWER_PREFIX } from "./answer-place.ts";

export interface StoredState {
  /** Of the state that serves now. */
  readonly keyspace: KeyspaceApi;
  logicalNowMs(): number;
}

/** Before all time: what has expired is there until it is removed. */
const NEVER_MS = 0;
/** Where names are written that are looked for; longer ones get memory of their own. */
const NAME = Buffer.alloc(1024);
/** These events leave the value as it is. */
const KEEPING: ReadonlySet<string> = new Set(["new", "expire", "persist"]);
const PREFIX = Buffer.from(ANSWER_PREFIX);
/** Keys that are looked at without looking at the clock. */
const KEYS_AT_ONCE = 64;
/** Where one key in a hundred is an answer, this misses them once in a hundred times. */
const SAMPLED_KEYS = 500;

export class StoredAnswers {
  readonly #state: StoredState;
  readonly #shards: Pick<ShardsView, "slots"> | undefined;

  constructor(state: StoredState, shards?: Pick<ShardsView, "slots">) {
    this.#state = state;
    this.#shards = shards;
  }

  /** Null: there is none, it has expired, or its slot belongs to another shard. */
  living(key: string): Buffer | null {
    const slots = this.#shards?.slots;
    if (slots?.hasHiddenKeys && slots.hides(Buffer.from(key, "latin1"), 0, key.length)) return null;
    return this.#value(key, this.#state.logicalNowMs());
  }

  /** Also one whose time is up, as long as it is not removed: that is heard of. */
  present(key: string): Buffer | null {
    return this.#value(key, NEVER_MS);
  }

  /** Visits some keys that may be of answers, and returns the next cursor. 0: those were the last. */
  walk(cursor: bigint, visit: (key: string) => void): bigint {
    const { keyspace } = this.#state;
    return keyspace.scan(cursor, KEYS_AT_ONCE, NEVER_MS, (ref) => {
      if (isOfAnswer(keyspace, ref)) visit(keyOf(keyspace, ref));
    });
  }

  /** Whether many keys are of answers, by a sample. */
  areMany(random: () => number): boolean {
    const { keyspace } = this.#state;
    for (let count = 0; count < SAMPLED_KEYS; count++) {
      const ref = keyspace.randomKey(random, NEVER_MS);
      if (ref === 0) return false;
      if (isOfAnswer(keyspace, ref)) return true;
    }
    return false;
  }

  #value(key: string, nowMs: number): Buffer | null {
    const { keyspace } = this.#state;
    const name = key.length > NAME.length ? Buffer.from(key, "latin1") : NAME;
    if (name === NAME) writeByteString(key, NAME, 0);
    const ref = keyspace.find(name, 0, key.length, nowMs);
    if (ref === 0 || keyspace.type(ref) !== ValueType.String) return null;
    const bytes = keyspace.valueBuffer(ref);
    const at = bytes.byteOffset + keyspace.valueStart(ref);
    return Buffer.from(bytes.buffer as ArrayBuffer, at, keyspace.valueLength(ref));
  }
}

/** The key of a cache entry whose value an event may have changed, or null. */
export function changedAnswerKey(
  buffer: Uint8Array,
  start: number,
  end: number,
  event: string,
  database: number,
): string | null {
  if (database !== 0 || !mayBeAnswerKey(buffer, start, end) || KEEPING.has(event)) return null;
  return byteString(buffer, start, end);
}

/** Whether `buffer[start, end)` begins as keys of answers do. */
function mayBeAnswerKey(buffer: Uint8Array, start: number, end: number): boolean {
  if (end - start <= PREFIX.length) return false;
  for (let place = 0; place < PREFIX.length; place++) {
    if (buffer[start + place] !== PREFIX[place]) return false;
  }
  return true;
}

function isOfAnswer(keyspace: KeyspaceApi, ref: EntryRef): boolean {
  const start = keyspace.keyStart(ref);
  return mayBeAnswerKey(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref));
}

function keyOf(keyspace: KeyspaceApi, ref: EntryRef): string {
  const start = keyspace.keyStart(ref);
  return byteString(keyspace.keyBuffer(ref), start, start + keyspace.keyLength(ref));
}
