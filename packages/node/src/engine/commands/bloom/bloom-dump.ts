/**
 * The filter header of BF.SCANDUMP, in RedisBloom's packed format:
 *
 *   | items u64 | parts u32 | options u32 | expansion u32 |
 *   | bytes u64 | bits u64 | items u64 | error rate f64 | bits per item f64 | hashes u32 | capacity u64 | - u8 |  for each part
 */
import type { WriteContext } from "../command.ts";
import { BloomFilter, bitsPerItem, PARTS_MAX, type BloomPart } from "./bloom-filter.ts";

const HEAD_BYTES = 20;
const PART_BYTES = 53;
/** RedisBloom's flags for 64-bit hashes and for bit counts that are not rounded to a power of two. */
const OPTIONS = 5;
const IS_FIXED = 8;
/** No error rate that a double can represent needs more hashes. */
const HASHES_MAX = 1100;

export function dumpHead(filter: BloomFilter): Uint8Array {
  const { parts } = filter;
  const bytes = new Uint8Array(HEAD_BYTES + PART_BYTES * parts.length);
  const view = new DataView(bytes.buffer);
  view.setBigUint64(0, BigInt(filter.items), true);
  view.setUint32(8, parts.length, true);
  view.setUint32(12, OPTIONS | (filter.isFixed ? IS_FIXED : 0), true);
  view.setUint32(16, filter.expansion, true);
  for (const [index, part] of parts.entries()) {
    const at = HEAD_BYTES + PART_BYTES * index;
    view.setBigUint64(at, BigInt(part.bytes), true);
    view.setBigUint64(at + 8, BigInt(part.bytes) * 8n, true);
    view.setBigUint64(at + 16, BigInt(part.items), true);
    view.setFloat64(at + 24, part.errorRate, true);
    view.setFloat64(at + 32, bitsPerItem(part.errorRate), true);
    view.setUint32(at + 40, part.hashes, true);
    view.setBigUint64(at + 44, BigInt(part.capacity), true);
  }
  return bytes;
}

/** Creates an empty filter from a dumped header. Returns false if the header is invalid or the filter is too large. */
export function loadHead(context: WriteContext, bytes: Uint8Array): boolean {
  if (bytes.length < HEAD_BYTES) return false;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const count = view.getUint32(8, true);
  const options = view.getUint32(12, true);
  if (count < 1 || count > PARTS_MAX || bytes.length !== HEAD_BYTES + PART_BYTES * count) {
    return false;
  }
  if ((options & ~IS_FIXED) !== OPTIONS) return false;
  const parts: BloomPart[] = [];
  for (let index = 0; index < count; index++) {
    const part = readPart(view, HEAD_BYTES + PART_BYTES * index);
    if (part === null) return false;
    parts.push(part);
  }
  const items = parts.reduce((sum, part) => sum + part.items, 0);
  if (items !== Number(view.getBigUint64(0, true))) return false;
  const settings = { isFixed: (options & IS_FIXED) !== 0, expansion: view.getUint32(16, true) };
  return BloomFilter.makeOf(context, settings, parts) !== null;
}

function readPart(view: DataView, at: number): BloomPart | null {
  const bytes = Number(view.getBigUint64(at, true));
  const bits = Number(view.getBigUint64(at + 8, true));
  const items = Number(view.getBigUint64(at + 16, true));
  const errorRate = view.getFloat64(at + 24, true);
  const hashes = view.getUint32(at + 40, true);
  const capacity = Number(view.getBigUint64(at + 44, true));
  const isRounded = view.getUint8(at + 52) !== 0;
  const isSound =
    bytes > 0 &&
    bits === bytes * 8 &&
    errorRate > 0 &&
    errorRate < 1 &&
    hashes > 0 &&
    hashes <= HASHES_MAX &&
    capacity > 0 &&
    !isRounded;
  return isSound ? { bytes, items, errorRate, hashes, capacity } : null;
}
