/** Writes whole keys through the import channel. A large value is built under a hidden name, and then replaces its key in one step. */
import { randomBytes } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { contentsOf, payloadContent, RdbValueError } from "@ferrite/node/rdb";
import { slotOf } from "@ferrite/node/slots";
import type { RespValue } from "../connection/resp-value.ts";
import { CliError } from "../errors.ts";
import { keyText } from "../terminal/key-text.ts";
import { convertAutomaticIds } from "./automatic-ids.ts";
import type { ImportReport } from "./import-report.ts";
import * as requests from "./key-request.ts";
import type { OnConflict, Request, Writable } from "./key-request.ts";
import { groupBySize, VALUES_BYTES_MAX } from "./keys.ts";
import { bytesOf, type Target, type Write } from "./import-channel.ts";
import { readAll } from "./key-reads.ts";

/** A key with this expiry time is hidden from clients, and is removed when the import is over. */
const HIDDEN = "2";
const BATCH_KEYS = 2048;
const BATCH_BYTES = 1024 * 1024;
const BATCHES_UNDER_WAY_MAX = 4;
/** Storing an element takes about as long as storing this many bytes. */
const WORD_COST_BYTES = 256;

/** Returns the keys that were not written because they exist, which happens only with "skip". @throws CliError */
export async function writeKeys(
  target: Target,
  keys: readonly Writable[],
  onConflict: OnConflict,
): Promise<readonly Writable[]> {
  const writes: (Write & { readonly owner: Writable })[] = [];
  for (const [unit, owner] of keys.entries()) {
    if (owner.kind === "stream") await convertAutomaticIds(owner);
    const commands = requests.isWrittenWhole(owner)
      ? wholeRequests(owner, onConflict)
      : await buildHidden(target, owner, onConflict);
    const { database, name: key } = owner;
    for (const words of commands) writes.push({ database, words, key, unit, owner });
  }
  const existing = new Set<Writable>();
  await target.apply(writes, {
    isWanted: ({ owner }) => !existing.has(owner),
    refused({ owner }, text) {
      if (!text.startsWith("BUSYKEY")) throw requests.refusedKey(owner.name, text);
      existing.add(owner);
    },
  });
  return [...existing];
}

/** Only the last command changes the key, so that each can have the condition that the key is unchanged. */
export function wholeRequests(key: Writable, onConflict: OnConflict): readonly Request[] {
  if (key.isBlessed !== true) return [requests.keyRequest(key, onConflict)];
  const hidden = hiddenKeyBeside(key.name);
  const write = requests.keyRequest({ ...key, name: hidden }, "replace");
  return [write, ...placingRequests(key, hidden, onConflict)];
}

/** Writes the parts of a large value, and returns the commands that put it in place. @throws CliError */
export async function buildHidden(
  target: Target,
  key: Writable,
  onConflict: OnConflict,
): Promise<readonly Request[]> {
  const { database, name } = key;
  const hidden = hiddenKeyBeside(name);
  const refused = (_: Write, text: string): never => {
    throw requests.refusedKey(name, text);
  };
  for (const parts of partBatches(key, hidden)) {
    await checkWordLengths(target, name, parts);
    const all = [...parts, ["PEXPIREAT", hidden, HIDDEN]];
    const writes = all.map((words) => ({ database, words, key: name, unit: 0 }));
    await target.apply(writes, { refused });
  }
  return placingRequests(key, hidden, onConflict);
}

function placingRequests(
  key: Writable,
  hidden: Buffer,
  onConflict: OnConflict,
): readonly Request[] {
  const { name, expireAtMs, isBlessed = false } = key;
  const placeholder = { ...key, value: Buffer.alloc(0), encoded: null };
  return [
    // This is refused if the key exists.
    ...(onConflict === "skip" ? [requests.keyRequest(placeholder, "skip")] : []),
    expireAtMs === null ? ["PERSIST", hidden] : ["PEXPIREAT", hidden, `${expireAtMs}`],
    ...(isBlessed ? [["BLESS", "SET", hidden, "NO-EVICT"]] : []),
    ["RENAME", hidden, name],
  ];
}

/** For each slot, a number that hashes to it. It is filled as far as needed. */
const tags = { bySlot: new Map<number, number>(), next: 0 };

/** A new name in the slot of `name`. */
function hiddenKeyBeside(name: Buffer): Buffer {
  const slot = slotOf(name);
  for (; !tags.bySlot.has(slot); tags.next++) {
    tags.bySlot.set(slotOf(Buffer.from(String(tags.next))), tags.next);
  }
  return Buffer.from(`ferrite-import:{${tags.bySlot.get(slot)}}:${randomBytes(8).toString("hex")}`);
}

/** @throws CliError damaged */
function* partBatches(key: Writable, hidden: Buffer): Generator<readonly Request[]> {
  try {
    const parts = requests.partRequests({ ...key, name: hidden });
    yield* groupBySize(parts, (words) => Math.max(bytesOf(words), words.length * WORD_COST_BYTES));
  } catch (error) {
    if (!(error instanceof RdbValueError)) throw error;
    const text = `the value of ${keyText(key.name)} is corrupt: ${error.message}`;
    throw new CliError("damaged", text, { cause: error });
  }
}

/** A node closes the connection at a word above its limit, which would look like an outage. @throws CliError refused */
async function checkWordLengths(
  { cluster }: Target,
  name: Buffer,
  batch: readonly Request[],
): Promise<void> {
  let longest = 0;
  for (const words of batch) for (const word of words) longest = Math.max(longest, word.length);
  if (cluster === null || longest <= requests.BULK_BYTES_MIN) return;
  const [setting] = await cluster.first.ask([["CONFIG", "GET", "proto-max-bulk-len"]]);
  // A user that may not read the setting has to try.
  if (!Array.isArray(setting) || !(longest > Number(setting[1]))) return;
  const text = `it has a part of ${longest} bytes; raise proto-max-bulk-len on the cluster's nodes`;
  throw new CliError("refused", `key ${keyText(name)}: ${text}`);
}

/** Writes the keys of a file in batches, several at a time. */
export class KeyWriter {
  readonly #target: Target;
  readonly #report: ImportReport;
  readonly #onConflict: OnConflict;
  readonly #underWay: Promise<void>[] = [];
  #sizesBefore: Promise<ReadonlyMap<number, number>> | undefined;
  #batch: Writable[] = [];
  #batchBytes = 0;

  constructor(target: Target, report: ImportReport, onConflict: OnConflict) {
    this.#target = target;
    this.#report = report;
    this.#onConflict = onConflict;
  }

  /** Waits while too many batches are in flight. @throws CliError if the cluster refused one of these keys or an earlier one */
  async write(keys: readonly Writable[]): Promise<void> {
    for (const key of keys) {
      this.#batch.push(key);
      this.#batchBytes += key.name.length + (key.value ?? key.encoded!).length;
      // Only one large value is held in memory.
      if (this.#batchBytes >= VALUES_BYTES_MAX) await this.finish();
      if (this.#batch.length >= BATCH_KEYS || this.#batchBytes >= BATCH_BYTES) this.#send();
      if (this.#underWay.length > BATCHES_UNDER_WAY_MAX) await this.#underWay.shift();
    }
  }

  /** @throws CliError if the cluster refused a write */
  async finish(): Promise<void> {
    this.#send();
    while (this.#underWay.length > 0) await this.#underWay.shift();
  }

  /** After a failure, waits for the pending batches, so that the report is accurate. */
  async settle(): Promise<void> {
    await Promise.allSettled(this.#underWay.splice(0));
  }

  #send(): void {
    const work = this.#run(this.#batch);
    this.#batch = [];
    this.#batchBytes = 0;
    // The error is rethrown when the batch is awaited.
    work.catch(() => undefined);
    this.#underWay.push(work);
  }

  async #run(batch: readonly Writable[]): Promise<void> {
    // Conflicts are looked for in advance, because a refusal names only a few.
    const mayConflict =
      this.#onConflict === "skip" &&
      (await (this.#sizesBefore ??= this.#target.cluster?.sizes()))?.size !== 0;
    const keys = mayConflict ? await this.#absent(batch) : batch;
    const existing = await writeKeys(this.#target, keys, this.#onConflict);
    // The channel also sees keys that have expired and are not removed yet.
    const expired = await this.#absent(existing);
    await writeKeys(this.#target, expired, "replace");
    this.#report.written += keys.length - existing.length + expired.length;
  }

  /** Reports the other keys. One with the same value and expiry time is no conflict, so that an interrupted import can be repeated. */
  async #absent(keys: readonly Writable[]): Promise<readonly Writable[]> {
    const { cluster } = this.#target;
    if (cluster === null) return keys;
    const absent: Writable[] = [];
    for (const [database, own] of Map.groupBy(keys, (key) => key.database)) {
      const ask = (some: readonly Writable[], command: (key: Writable) => string) =>
        readAll(
          cluster.of(database),
          some.map((key) => [command(key), key.name]),
        );
      const expiries = await ask(own, () => "PEXPIRETIME");
      const present: Writable[] = [];
      for (const [at, key] of own.entries()) (expiries[at] === -2 ? absent : present).push(key);
      const timed = own.filter(
        (key, at) => expiries[at] === Math.min(key.expireAtMs ?? -1, Number.MAX_SAFE_INTEGER),
      );
      // Compare lengths first, because the existing value may be much longer than the imported one.
      const lengths = await ask(timed, () => "STRLEN");
      const alike = timed.filter(({ value }, at) => value === null || lengths[at] === value.length);
      const values = await ask(alike, ({ value }) => (value === null ? "DUMP" : "GET"));
      const same = new Set(alike.filter((key, at) => isSame(values[at], key)));
      this.#report.unchanged += same.size;
      for (const key of present) if (!same.has(key)) this.#report.leaveOut("conflict", key.name);
    }
    return absent;
  }
}

/** The session decodes strings as latin1, one character per byte. */
function isSame(reply: RespValue | undefined, { value, encoded }: Writable): boolean {
  if (typeof reply !== "string") return false;
  if (encoded === null) return reply === value?.toString("latin1");
  const there = payloadContent(Buffer.from(reply, "latin1"));
  return there !== null && isDeepStrictEqual(contentsOf(there), contentsOf(encoded));
}
