/** Builds the commands that write a key. A large value is written in parts, because applying it as one log entry would block all other clients. */
import {
  hasReducedVectors,
  payloadFooter,
  cutStream,
  readStoredVector,
  readValue,
  ValueInput,
  RdbValueError,
  type ValueVisitor,
  type VectorElement,
  type VectorSetFacts,
} from "@ferrite/node/rdb";
import { refused, type Requester } from "../connection/node-session.ts";
import { RespError, type Word } from "../connection/resp-value.ts";
import { CliError } from "../errors.ts";
import type { RdbKey } from "../rdb/rdb-reader.ts";
import { keyText } from "../terminal/key-text.ts";

/** The VADD options, indexed by quantization type. */
const QUANTIZATIONS: readonly string[] = ["NOQUANT", "Q8", "BIN"];

const PART_WORDS = 1000;
const PART_BYTES = 256 * 1024;

/** `encoded` is the RDB type and value of anything but a string or stream. @throws RdbValueError if it is corrupt */
export function valueParts(name: Buffer, encoded: Buffer): readonly (readonly Word[])[] {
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

  member(member: Buffer): void {
    this.#add(member);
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
    const payload = Buffer.concat([this.#encoded, payloadFooter(this.#encoded)]);
    this.commands.push(["RESTORE", this.#name, "0", payload, "REPLACE"]);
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

const BATCH_WORDS = 16_000;
const BATCH_BYTES = 4 * 1024 * 1024;
/** The limit on attempts for one key. A cluster that keeps failing midway would otherwise block the import forever. */
export const ATTEMPTS_MAX = 10;

/** With `mayBeThere`, an existing value is replaced. @throws CliError for a corrupt value or a refused command */
export async function writeInParts(
  cluster: Requester,
  key: Writable,
  { mayBeThere }: { readonly mayBeThere: boolean },
): Promise<void> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    if (await tryParts(cluster, key, mayBeThere || attempt > 0)) return;
  }
  const text = `the cluster failed ${ATTEMPTS_MAX} times while the large ${key.kind} ${keyText(key.name)} was written`;
  throw new CliError("refused", `${cluster.where}: ${text}; \`ferrite doctor\` may say why`);
}

/** Returns false if commands that are not idempotent were resent: RPUSH would add duplicates, and XADD would be refused. */
async function tryParts(cluster: Requester, key: Writable, replaces: boolean): Promise<boolean> {
  const mayRunTwice = key.kind !== "list" && key.kind !== "stream";
  const { repeats } = cluster;
  for (const batch of batchesOf(requestsOf(key, replaces))) {
    await checkWordLengths(cluster, key.name, batch);
    const replies = await cluster.ask(batch);
    if (!mayRunTwice && cluster.repeats !== repeats) return false;
    const refusal = replies.find((reply) => reply instanceof RespError);
    if (refusal !== undefined) throw refusedKey(key.name, refusal);
  }
  return true;
}

/** A node closes the connection at a word above its limit, which would look like an outage. @throws CliError refused */
async function checkWordLengths(
  cluster: Requester,
  name: Buffer,
  batch: readonly (readonly Word[])[],
): Promise<void> {
  let longest = 0;
  for (const words of batch) for (const word of words) longest = Math.max(longest, word.length);
  if (longest <= BULK_BYTES_MIN) return;
  const [setting] = await cluster.ask([["CONFIG", "GET", "proto-max-bulk-len"]]);
  // A user that may not read the setting has to try.
  if (!Array.isArray(setting) || !(longest > Number(setting[1]))) return;
  const text = `it has a part of ${longest} bytes; raise proto-max-bulk-len on the cluster's nodes`;
  throw new CliError("refused", `key ${keyText(name)}: ${text}`);
}

function* requestsOf(key: Writable, replaces: boolean): Generator<readonly Word[]> {
  try {
    yield* partRequests(key, replaces);
  } catch (error) {
    if (!(error instanceof RdbValueError)) throw error;
    const text = `the value of ${keyText(key.name)} is corrupt: ${error.message}`;
    throw new CliError("damaged", text, { cause: error });
  }
}

function* batchesOf(requests: Iterable<readonly Word[]>): Generator<readonly (readonly Word[])[]> {
  let batch: (readonly Word[])[] = [];
  let words = 0;
  let bytes = 0;
  for (const request of requests) {
    batch.push(request);
    words += request.length;
    bytes += request.reduce((sum, word) => sum + word.length, 0);
    // A RESTORE ends its batch, because the following commands must not run if it is refused.
    if (words < BATCH_WORDS && bytes < BATCH_BYTES && request[0] !== "RESTORE") continue;
    yield batch;
    batch = [];
    words = 0;
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}

/** What happens to keys that already exist in the cluster. */
export type OnConflict = "skip" | "replace";

/** A key with its contents: `value` for a string, and `encoded` for other types. */
export type Writable = Pick<RdbKey, "name" | "kind" | "value" | "encoded" | "expireAtMs">;

/** The key of a request that the import sends. It is empty for a request without arguments. */
export function keyOfRequest([name, first = "", second = ""]: readonly Word[]): Uint8Array {
  const key = name === "XGROUP" || name === "XINFO" || name === "MEMORY" ? second : first;
  return typeof key === "string" ? Buffer.from(key) : key;
}

export function refusedKey(name: Uint8Array, reply: RespError): CliError {
  return new CliError("refused", `key ${keyText(name)}: ${refused(reply).message}`);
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

/** Returns null for a value that the cluster does not support. */
export function keyRequest(key: Writable, onConflict: OnConflict): readonly Word[] | null {
  const { name, value, encoded, expireAtMs } = key;
  if (encoded !== null) {
    const payload = Buffer.concat([encoded, payloadFooter(encoded)]);
    const replace = onConflict === "replace" ? ["REPLACE"] : [];
    return ["RESTORE", name, String(expireAtMs ?? 0), payload, "ABSTTL", ...replace];
  }
  if (value === null) return null;
  const request = onConflict === "skip" ? ["SET", name, value, "NX"] : ["SET", name, value];
  if (expireAtMs !== null) request.push("PXAT", String(expireAtMs));
  return request;
}

/** The commands for a key that is written in parts. Without `replaces`, the key must not exist yet. */
export function* partRequests(
  { name, kind, value, encoded, expireAtMs }: Writable,
  replaces: boolean,
): Generator<readonly Word[]> {
  if (encoded === null) yield* stringParts(name, value!, replaces);
  else if (kind === "stream") yield* streamParts(name, encoded, replaces);
  else {
    // Parse first, so that a corrupt value deletes nothing.
    const parts = valueParts(name, encoded);
    if (replaces) yield ["UNLINK", name];
    yield* parts;
  }
  if (expireAtMs !== null) yield ["PEXPIREAT", name, String(expireAtMs)];
}

/** The end comes first, so that the string is allocated only once. */
function* stringParts(name: Buffer, value: Buffer, replaces: boolean): Generator<readonly Word[]> {
  if (replaces) yield ["UNLINK", name];
  for (let end = value.length; end > 0; end -= BULK_BYTES_MIN) {
    const start = Math.max(end - BULK_BYTES_MIN, 0);
    yield ["SETRANGE", name, String(start), value.subarray(start, end)];
  }
}

/**
 * The commands that build a large stream. Its groups come first, in one RESTORE, because no other command can set a
 * consumer's seen time or make a deleted entry pending. A stream that commands cannot rebuild is restored as a whole.
 * With `replaces`, the first command overwrites the key unless it is refused.
 * @throws RdbValueError for a corrupt value, before the first command
 */
function* streamParts(
  name: Buffer,
  encoded: Buffer,
  replaces: boolean,
): Generator<readonly Word[]> {
  const cut = cutStream(encoded);
  const first = cut?.rest ?? encoded;
  const payload = Buffer.concat([first, payloadFooter(first)]);
  yield ["RESTORE", name, "0", payload, ...(replaces ? ["REPLACE"] : [])];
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
