/** Builds the commands that write a key, as one request or in parts. */
import { hasReducedVectors, payloadFooter, cutStream } from "@ferrite/node/rdb";
import { refused } from "../connection/node-session.ts";
import type { RespError, Word } from "../connection/resp-value.ts";
import { CliError } from "../errors.ts";
import type { RdbKey } from "../rdb/rdb-reader.ts";
import { keyText } from "../terminal/key-text.ts";
import { valueParts } from "./value-parts.ts";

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
  for (const { id, fields } of entries) yield ["XADD", name, idText(id), ...fields];
  const added = facts.entriesAdded === null ? [] : ["ENTRIESADDED", String(facts.entriesAdded)];
  yield ["XSETID", name, idText(facts.lastId), ...added];
  // Redis 6.2 had no entries-read counter, and RESTORE treats that as zero. SETID makes it unknown again.
  for (const group of groups.filter(({ entriesRead }) => entriesRead === null)) {
    yield ["XGROUP", "SETID", name, group.name, idText(group.lastId)];
  }
}

function idText(id: Buffer): string {
  return `${id.readBigUInt64BE(0)}-${id.readBigUInt64BE(8)}`;
}
