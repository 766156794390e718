/** How a key is written, as one request or in parts. */
import { hasReducedVectors, payloadFooter, cutStream } from "@ferrite/node/rdb";
import type { Word } from "../connection/resp-value.ts";
import type { RdbKey } from "../rdb/rdb-reader.ts";
import { valueParts } from "./value-parts.ts";

/** What happens to keys that are in the cluster already. */
export type OnConflict = "skip" | "replace";

/** What can be written of a key: the contents of a string, or type and value of something else. */
export type Writable = Pick<RdbKey, "name" | "kind" | "value" | "encoded" | "expireAtMs">;

/** Larger collections come in parts. */
const WHOLE_BYTES_MAX = 512 * 1024;

export function isWrittenWhole({ encoded }: Writable): boolean {
  if (encoded === null || encoded.length <= WHOLE_BYTES_MAX) return true;
  return hasReducedVectors(encoded);
}

/** Null when the cluster holds no such values. */
export function keyRequest(key: Writable, onConflict: OnConflict): readonly Word[] | null {
  const { name, value, encoded, expireAtMs } = key;
  if (encoded !== null) {
    const payload = Buffer.concat([encoded, payloadFooter(encoded)]);
    const replace = onConflict === "replace" ? ["REPLACE"] : [];
    return ["RESTORE", name, String(expireAtMs ?? 0), payload, "ABSTTL", ...replace];
  }
  if (value === null) return null;
  const expiry = expireAtMs === null ? [] : ["PXAT", String(expireAtMs)];
  return ["SET", name, value, ...(onConflict === "skip" ? ["NX"] : []), ...expiry];
}

/** For what is not written whole. `replaces`: else the key is not there before. */
export function* partRequests(
  { name, kind, encoded, expireAtMs }: Writable,
  replaces: boolean,
): Generator<readonly Word[]> {
  if (encoded === null) return;
  if (kind === "stream") yield* streamParts(name, encoded, replaces);
  else {
    // Read first: nothing is removed for a value that is damaged.
    const parts = valueParts(name, encoded);
    if (replaces) yield ["UNLINK", name];
    yield* parts;
  }
  if (expireAtMs !== null) yield ["PEXPIREAT", name, String(expireAtMs)];
}

/**
 * The commands that make a large stream. Its groups come first and whole, by RESTORE: no other command says when a consumer was last
 * seen, or makes an entry pending that was deleted.
 * For type and value; one that commands can not make is left to RESTORE as a whole. With `replaces` the first command takes the place of
 * what the key has, unless it is refused. @throws RdbValueError when it is damaged, before the first command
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
  // Redis 6.2 did not count what groups have read, and RESTORE has taken that for nothing: so it becomes unknown again.
  for (const group of groups.filter(({ entriesRead }) => entriesRead === null)) {
    yield ["XGROUP", "SETID", name, group.name, idText(group.lastId)];
  }
}

function idText(id: Buffer): string {
  return `${id.readBigUInt64BE(0)}-${id.readBigUInt64BE(8)}`;
}
