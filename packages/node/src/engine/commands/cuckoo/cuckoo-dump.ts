/**
 * The head of a filter as CF.SCANDUMP of RedisBloom has it, packed:
 *
 *   | items u64 | buckets u64 | deleted u64 | parts u64 | bucket size u16 | iterations u16 | expansion u16 |
 */
import type { WriteContext } from "../command.ts";
import { CuckooFilter, PARTS_MAX, roundUp } from "./cuckoo-filter.ts";

export const HEAD_BYTES = 38;
const BUCKET_SIZE_MAX = 255;

export function dumpHead({ items, deleted, partCount, settings }: CuckooFilter): Uint8Array {
  const bytes = new Uint8Array(HEAD_BYTES);
  const view = new DataView(bytes.buffer);
  for (const [index, count] of [items, settings.buckets, deleted, partCount].entries()) {
    view.setBigUint64(8 * index, BigInt(count), true);
  }
  view.setUint16(32, settings.bucketSize, true);
  view.setUint16(34, settings.iterations, true);
  view.setUint16(36, settings.expansion, true);
  return bytes;
}

/** Makes an empty filter of such a head. False when it is none, or too large. */
export function loadHead(context: WriteContext, bytes: Uint8Array): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const [items, buckets, deleted, parts] = [0, 8, 16, 24].map((at) =>
    Number(view.getBigUint64(at, true)),
  );
  const bucketSize = view.getUint16(32, true);
  const iterations = view.getUint16(34, true);
  const expansion = view.getUint16(36, true);
  const isSound =
    buckets > 0 &&
    buckets === roundUp(buckets) &&
    expansion === roundUp(expansion) &&
    parts > 0 &&
    parts <= (expansion === 0 ? 1 : PARTS_MAX) &&
    bucketSize > 0 &&
    bucketSize <= BUCKET_SIZE_MAX &&
    iterations > 0;
  const settings = { buckets, bucketSize, iterations, expansion };
  return isSound && CuckooFilter.make(context, settings, { parts, items, deleted }) !== null;
}
