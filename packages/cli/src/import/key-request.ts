/** Builds the commands that write a key. A large value is written in parts, because applying it as one log entry would block all other clients. */
import {
  hasReducedVectors,
  payloadFooter,
  cutStream,
  readStoredVector,
  readValue,
  ValueInput,
  type ValueVisitor,
  type VectorElement,
  type VectorSetFacts,
} from "@ferrite/node/rdb";
import { refused } from "../connection/node-session.ts";
import { RespError, type Word } from "../connection/resp-value.ts";
import { CliError } from "../errors.ts";
import type { RdbKey } from "../rdb/rdb-reader.ts";
import { keyText } from "../terminal/key-text.ts";

/** The VADD options, indexed by quantization type. */
const QUANTIZATIONS: readonly string[] = ["NOQUANT", "Q8", "BIN"];

const PART_WORDS = 1000;
const PART_BYTES = 256 * 1024;

/** `encoded` is the RDB type and value of anything but a string or stream. @throws RdbValueError if it is corrupt */
export function valueParts(name: Buffer, encoded: Buffer): readonly Request[] {
  const parts = new Parts(name, encoded);
  readValue(encoded[0], new ValueInput(encoded.subarray(1), Infinity), parts);
  return [...parts.commands, ...parts.expiries];
}

class Parts implements ValueVisitor {
  readonly commands: Word[][] = [];
  readonly expiries: Word[][] = [];
  readonly #name: Buffer;
  readonly #encoded: Buffer;
  #command = "";
  #vectors: VectorSetFacts | null = null;
  #bytes = 0;

  constructor(name: Buffer, encoded: Buffer) {
    this.#encoded = encoded;
    this.#name = name;
  }

  list(): void {
    this.#command = "RPUSH";
  }

  element(buffer: Buffer, start: number, end: number): void {
    this.#add(Buffer.from(buffer.subarray(start, end)));
  }

  set(): void {
    this.#command = "SADD";
  }

  member(member: Buffer, expireAtMs: number): void {
    this.#add(member);
    if (expireAtMs === 0) return;
    this.expiries.push(["SPEXPIREAT", this.#name, String(expireAtMs), "MEMBERS", "1", member]);
  }

  sortedSet(): void {
    this.#command = "ZADD";
  }

  scored(member: Buffer, score: number): void {
    this.#add(scoreText(score), member);
  }

  hash(): void {
    this.#command = "HSET";
  }

  field(name: Buffer, value: Buffer, expireAtMs: number): void {
    this.#add(name, value);
    if (expireAtMs === 0) return;
    this.expiries.push(["HPEXPIREAT", this.#name, String(expireAtMs), "FIELDS", "1", name]);
  }

  vectorSet(facts: VectorSetFacts): void {
    this.#vectors = facts;
  }

  /** Reconstructs the original vector as closely as its quantization allows. */
  vectorElement({ name, attribute, vector, norm, range }: VectorElement): void {
    const { dimensions, quantization, links } = this.#vectors!;
    const numbers = new Float32Array(dimensions);
    readStoredVector({ buffer: vector, vectorStart: 0, quantization, norm, range }, numbers);
    const options = [QUANTIZATIONS[quantization] ?? "", ...(links === 0 ? [] : ["M", `${links}`])];
    const attributes = attribute.length === 0 ? [] : ["SETATTR", attribute];
    const bytes = Buffer.from(numbers.buffer);
    this.commands.push(["VADD", this.#name, "FP32", bytes, name, ...options, ...attributes]);
  }

  json(text: Buffer): void {
    this.commands.push(["JSON.SET", this.#name, "$", text]);
  }

  /** No command builds a probabilistic structure of every type in parts. */
  sketch(): void {
    this.commands.push(["RESTORE", this.#name, "0", payloadOf(this.#encoded), "REPLACE"]);
  }

  #add(...words: readonly Word[]): void {
    let last = this.commands.at(-1);
    if (last === undefined || last.length > PART_WORDS || this.#bytes > PART_BYTES) {
      last = [this.#command, this.#name];
      this.commands.push(last);
      this.#bytes = 0;
    }
    last.push(...words);
    for (const word of words) this.#bytes += word.length;
  }

  string(): void {}
  stream(): void {}
  entry(): void {}
  streamFacts(): void {}
  group(): void {}
  pending(): void {}
  consumer(): void {}
  consumerPending(): void {}
  released(): void {}
}

/** `String` formats a number so that parsing returns the same value. */
function scoreText(score: number): string {
  if (Number.isFinite(score)) return String(score);
  return score > 0 ? "inf" : "-inf";
}

/** What happens to keys that already exist in the cluster. */
export type OnConflict = "skip" | "replace";

/** A key with its contents: `value` for a string, and `encoded` for other types. */
export type Writable = RdbKey;

export type Request = readonly Word[];

/** The key of a request that the import sends. It is empty for a request without arguments. */
export function keyOfRequest([name, first = "", second = ""]: Request): Uint8Array {
  const key = name === "BLESS" || name === "XINFO" || name === "MEMORY" ? second : first;
  return typeof key === "string" ? Buffer.from(key) : key;
}

export function refusedKey(name: Uint8Array, errorText: string): CliError {
  return new CliError(
    "refused",
    `key ${keyText(name)}: ${refused(new RespError(errorText)).message}`,
  );
}

/** The lowest `proto-max-bulk-len` that a node can have. */
export const BULK_BYTES_MIN: number = 1024 * 1024;
/** Longer strings are written in parts, well before they reach the default of `proto-max-bulk-len`. */
const WHOLE_STRING_BYTES_MAX: number = 16 * 1024 * 1024;
/** Larger collections are written in parts. */
const WHOLE_BYTES_MAX = 512 * 1024;

export function isWrittenWhole({ value, encoded }: Writable): boolean {
  if (encoded === null) return value === null || value.length <= WHOLE_STRING_BYTES_MAX;
  if (encoded.length <= WHOLE_BYTES_MAX) return true;
  return hasReducedVectors(encoded);
}

/** A key without a value is deleted. With "skip", the request is refused if the key exists. */
export function keyRequest(key: Omit<Writable, "database">, onConflict: OnConflict): Request {
  const { name, value, expireAtMs } = key;
  // SET is faster, but would keep the mark of BLESS.
  if (value !== null && onConflict === "replace" && key.isBlessed === undefined) {
    return expireAtMs === null
      ? ["SET", name, value]
      : ["SET", name, value, "PXAT", `${expireAtMs}`];
  }
  const encoded = value === null ? key.encoded : encodedString(value);
  if (encoded === null) return ["UNLINK", name];
  const request = ["RESTORE", name, String(expireAtMs ?? 0), payloadOf(encoded), "ABSTTL"];
  return onConflict === "replace" ? [...request, "REPLACE"] : request;
}

/** The RDB type of a string, its length in 32 bits and its bytes. */
function encodedString(value: Buffer): Buffer {
  const encoded = Buffer.concat([Buffer.of(0, 0x80, 0, 0, 0, 0), value]);
  encoded.writeUInt32BE(value.length, 2);
  return encoded;
}

function payloadOf(encoded: Buffer): Buffer {
  return Buffer.concat([encoded, payloadFooter(encoded)]);
}

/** The commands that build a large value in a new key. @throws RdbValueError for a corrupt value, before the first command */
export function partRequests({ name, kind, value, encoded }: Writable): Iterable<Request> {
  if (encoded === null) return stringParts(name, value!);
  return kind === "stream" ? streamParts(name, encoded) : valueParts(name, encoded);
}

/** The end comes first, so that the string is allocated only once. */
function* stringParts(name: Buffer, value: Buffer): Generator<Request> {
  for (let end = value.length; end > 0; end -= BULK_BYTES_MIN) {
    const start = Math.max(end - BULK_BYTES_MIN, 0);
    yield ["SETRANGE", name, String(start), value.subarray(start, end)];
  }
}

/**
 * The groups come first, in one RESTORE, because no other command can set a consumer's seen time or make a deleted entry
 * pending. A stream that commands cannot rebuild is restored as a whole.
 */
function* streamParts(name: Buffer, encoded: Buffer): Generator<Request> {
  const cut = cutStream(encoded);
  yield ["RESTORE", name, "0", payloadOf(cut?.rest ?? encoded)];
  if (cut === null) return;
  const { entries, facts, groups } = cut;
  for (const { id, fields } of entries) yield ["XADD", name, streamIdText(id), ...fields];
  const added = facts.entriesAdded === null ? [] : ["ENTRIESADDED", String(facts.entriesAdded)];
  yield ["XSETID", name, streamIdText(facts.lastId), ...added];
  // Redis 6.2 had no entries-read counter, and RESTORE treats that as zero. SETID makes it unknown again.
  for (const group of groups.filter(({ entriesRead }) => entriesRead === null)) {
    yield ["XGROUP", "SETID", name, group.name, streamIdText(group.lastId)];
  }
}

export function streamIdText(id: Buffer): string {
  return `${id.readBigUInt64BE(0)}-${id.readBigUInt64BE(8)}`;
}
