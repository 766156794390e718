/** How a key is written, as one request or in parts. */
import { hasReducedVectors, payloadFooter } from "@ferrite/node/rdb";
import type { Word } from "../connection/resp-value.ts";
import type { RdbKey } from "../rdb/rdb-reader.ts";
import { streamParts } from "./stream-parts.ts";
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
