/** BF.SCANDUMP and BF.LOADCHUNK, which copy a Bloom filter in chunks. */
import { ValueType } from "@ferrite/storage";
import { read, write } from "../builders.ts";
import type { ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { loadChunkCost } from "../sketch/costs.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { BloomFilter, bitsPerItem, HASHES_MAX, PARTS_MAX, type BloomPart } from "./bloom-filter.ts";
import { bloomCost } from "./costs.ts";
import { NOT_FOUND, requireFilter } from "./found-filter.ts";
import { integerAt } from "../arguments/integer.ts";

// The filter header of BF.SCANDUMP, in RedisBloom's packed format:
//
//   | items u64 | parts u32 | options u32 | expansion u32 |
//   | bytes u64 | bits u64 | items u64 | error rate f64 | bits per item f64 | hashes u32 | capacity u64 | - u8 |  for each part

const HEAD_BYTES = 20;
const PART_BYTES = 53;
/** RedisBloom's flags for 64-bit hashes and for bit counts that are not rounded to a power of two. */
const OPTIONS = 5;
const IS_FIXED = 8;

function dumpHead(filter: BloomFilter): Uint8Array {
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
function loadHead(context: WriteContext, bytes: Uint8Array): boolean {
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

export const bfScandump: ReadCommand = read("bf.scandump", "probabilistic", {
  summary: "Serializes a Bloom filter in chunks for BF.LOADCHUNK",
  complexity: "O(N) for N bytes in the chunk",
  since: "1.0.0",
  flags: ["fast"],
  categories: ["slow"],
  syntax: "key iterator:integer",
  cost: bloomCost,
  /** The iterator is 0 for the header, and after that one more than the number of filter bytes returned so far. */
  run(context) {
    const { argv, reply } = context;
    const filter = requireFilter(context);
    if (filter === null) return;
    const iterator = integerAt(argv, 2);
    if (Number.isNaN(iterator)) return reply.error("Second argument must be numeric");
    reply.array(2);
    if (iterator === 0) {
      reply.integer(1);
      reply.bulk(dumpHead(filter));
      return;
    }
    const place = iterator < 0 ? null : filter.locate(iterator - 1);
    const length = place === null ? 0 : Math.min(place.bytesLeft, PIECE_BYTES_MAX);
    const start = place === null ? 0 : place.at;
    reply.integer(place === null ? 0 : iterator + length);
    reply.bulkRange(filter.value.bytes, start, start + length);
  },
});

const PIECE_BYTES_MAX = 16 * 1024 * 1024;

export const bfLoadchunk: WriteCommand = write("bf.loadchunk", "probabilistic", {
  summary: "Restores a Bloom filter chunk returned by BF.SCANDUMP",
  complexity: "O(N) for N bytes in the chunk",
  since: "1.0.0",
  flags: ["denyoom"],
  keySpecs: GROWN_KEY,
  syntax: "key iterator:integer data",
  cost: loadChunkCost,
  run(context) {
    const { argv, reply } = context;
    const iterator = integerAt(argv, 2);
    if (Number.isNaN(iterator)) return reply.error("ERR Second argument must be numeric");
    const ref = findOfType(context, 1, ValueType.Bloom);
    if (ref === OTHER_TYPE) return;
    const refusal = ref === 0 ? loadFirst(context, iterator) : loadPiece(context, ref, iterator);
    if (refusal !== null) return reply.error(refusal);
    context.changed(1, KeyEvent.Module, "bf.loadchunk");
    reply.ok();
  },
});

const BAD_DATA = "ERR received bad data";

function loadFirst(context: WriteContext, iterator: number): string | null {
  if (iterator !== 1) return NOT_FOUND;
  return loadHead(context, context.argv.bytes(3)) ? null : BAD_DATA;
}

function loadPiece({ argv, keyspace }: WriteContext, ref: number, iterator: number): string | null {
  const piece = argv.bytes(3);
  if (iterator <= 0 || iterator < piece.length) return BAD_DATA;
  const filter = BloomFilter.at(keyspace, ref);
  const offset = iterator - piece.length - 1;
  const place = offset < 0 ? null : filter.locate(offset);
  if (place === null) return "ERR invalid offset - no link found";
  if (piece.length > place.bytesLeft) return "ERR invalid chunk - Too big for current filter";
  filter.value.open();
  filter.value.bytes.set(piece, place.at);
  return null;
}
