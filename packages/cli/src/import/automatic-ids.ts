/**
 * Redis and Ferrite derive the idempotent ID of `XADD IDMPAUTO` with different hashes. A copied stream gets Ferrite's, so that it
 * recognizes a message that a producer repeats after the import.
 */
import { idempotentIdsOf, entriesOfStream } from "@ferrite/node/rdb";
import type { IHasher } from "hash-wasm";
import type { Writable } from "./key-request.ts";

const ID_BYTES = 16;

let xxh3: Promise<IHasher> | undefined;

/** Changes the value of a stream in place. An ID whose entry has been deleted cannot be converted. */
export async function convertAutomaticIds({ encoded }: Writable): Promise<void> {
  const ids = (encoded === null ? [] : idempotentIdsOf(encoded)).filter(
    ({ id }) => id.length === ID_BYTES,
  );
  if (ids.length === 0) return;
  // The modules are imported late, because they are slow to load.
  const hasher = await (xxh3 ??= import("hash-wasm").then((hashes) => hashes.createXXHash128()));
  const { automaticIdOf } = await import("@ferrite/node/request-facts");
  const byEntry = new Map(ids.map(({ id, entryId }) => [entryId.toString("latin1"), id]));
  for (const { id: entryId, fields } of entriesOfStream(encoded!)) {
    const id = byEntry.get(entryId.toString("latin1"));
    if (id?.equals(redisIdOf(fields, hasher)) === true) id.set(automaticIdOf(fields));
  }
}

/** Redis 8.8 hashes each pair with the length of its name in between, and combines the sum and the XOR of these hashes. */
function redisIdOf(fields: readonly Buffer[], hasher: IHasher): Buffer {
  const sums = new BigUint64Array(2);
  const xors = new BigUint64Array(2);
  const length = Buffer.alloc(8);
  for (let at = 0; at + 1 < fields.length; at += 2) {
    length.writeBigUInt64LE(BigInt(fields[at].length));
    const digest = hasher
      .init()
      .update(fields[at])
      .update(length)
      .update(fields[at + 1])
      .digest("binary");
    const view = new DataView(digest.buffer, digest.byteOffset);
    // The digest has the high half first.
    for (const [half, hash] of [view.getBigUint64(8), view.getBigUint64(0)].entries()) {
      sums[half] += hash;
      xors[half] ^= hash;
    }
  }
  const id = Buffer.alloc(ID_BYTES);
  for (const [half, sum] of sums.entries()) {
    const other = xors[1 - half];
    id.writeBigUInt64LE(sum ^ BigInt.asUintN(64, (other << 1n) | (other >> 63n)), 8 * half);
  }
  return id;
}
