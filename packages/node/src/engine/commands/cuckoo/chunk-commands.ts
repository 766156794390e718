/** CF.SCANDUMP and CF.LOADCHUNK, which copy a cuckoo filter in chunks. */
import { ValueType } from "@ferrite/storage";
import { read, write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { loadChunkCost } from "../sketch/costs.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { CuckooFilter, isValidLayout } from "./cuckoo-filter.ts";
import { NOT_FOUND, requireFilter } from "./found-filter.ts";
import { integerAt } from "../arguments/integer.ts";

/**
 * The filter header of CF.SCANDUMP, in RedisBloom's packed format:
 *
 *   | items u64 | buckets u64 | deleted u64 | parts u64 | bucket size u16 | iterations u16 | expansion u16 |
 */
const HEAD_BYTES = 38;

function dumpHead({ items, deleted, partCount, settings }: CuckooFilter): Uint8Array {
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

/** Creates an empty filter from a dumped header. Returns false if the header is invalid or the filter is too large. */
function loadHead(context: WriteContext, bytes: Uint8Array): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const [items, buckets, deleted, parts] = [0, 8, 16, 24].map((at) =>
    Number(view.getBigUint64(at, true)),
  );
  const bucketSize = view.getUint16(32, true);
  const iterations = view.getUint16(34, true);
  const expansion = view.getUint16(36, true);
  const settings = { buckets, bucketSize, iterations, expansion };
  return (
    isValidLayout(settings, parts) &&
    CuckooFilter.make(context, settings, { parts, items, deleted }) !== null
  );
}

export const cfScandump: ReadCommand = read("cf.scandump", "probabilistic", {
  summary: "Serializes a cuckoo filter in chunks for CF.LOADCHUNK",
  complexity: "O(N) for N bytes in the chunk",
  since: "1.0.0",
  flags: ["fast"],
  categories: ["slow"],
  syntax: "key iterator:integer",
  cost: basicCost,
  /** The iterator is 0 for the header, and after that one more than the number of slots returned so far. */
  run(context) {
    const { argv, reply } = context;
    const iterator = integerAt(argv, 2);
    if (Number.isNaN(iterator)) return reply.error("Invalid position");
    const filter = requireFilter(context);
    if (filter === null) return;
    reply.array(2);
    if (iterator === 0 && filter.items > 0) {
      reply.integer(1);
      reply.bulk(dumpHead(filter));
      return;
    }
    const place = filter.items === 0 || iterator < 0 ? null : filter.locate(iterator - 1);
    if (place === null) {
      reply.integer(0);
      reply.nullBulk();
      return;
    }
    const length = Math.min(place.bytesLeft, PIECE_BYTES_MAX);
    reply.integer(iterator + length);
    reply.bulkRange(filter.value.bytes, place.at, place.at + length);
  },
});

const PIECE_BYTES_MAX = 16 * 1024 * 1024;

export const cfLoadchunk: WriteCommand = write("cf.loadchunk", "probabilistic", {
  summary: "Restores a cuckoo filter chunk returned by CF.SCANDUMP",
  complexity: "O(N) for N bytes in the chunk",
  since: "1.0.0",
  flags: ["denyoom"],
  keySpecs: GROWN_KEY,
  syntax: "key iterator:integer data",
  cost: loadChunkCost,
  run(context) {
    const { argv, reply } = context;
    const iterator = integerAt(argv, 2);
    if (Number.isNaN(iterator) || iterator === 0) return reply.error("Invalid position");
    const ref = findOfType(context, 1, ValueType.Cuckoo);
    if (ref === OTHER_TYPE) return;
    const refusal = iterator === 1 ? loadFirst(context, ref) : loadPiece(context, ref, iterator);
    if (refusal !== null) return reply.error(refusal);
    context.changed(1, KeyEvent.Module, "cf.loadchunk");
    reply.ok();
  },
});

function loadFirst(context: WriteContext, ref: number): string | null {
  if (ref !== 0) return "ERR item exists";
  const head = context.argv.bytes(3);
  if (head.length !== HEAD_BYTES) return "Invalid header";
  return loadHead(context, head) ? null : "Couldn't create filter!";
}

function loadPiece({ argv, keyspace }: WriteContext, ref: number, iterator: number): string | null {
  if (ref === 0) return NOT_FOUND;
  const piece = argv.bytes(3);
  const filter = CuckooFilter.at(keyspace, ref);
  const offset = iterator - piece.length - 1;
  const place = offset < 0 || piece.length === 0 ? null : filter.locate(offset);
  if (place === null || piece.length > place.bytesLeft) return "Couldn't load chunk!";
  filter.value.open();
  filter.value.bytes.set(piece, place.at);
  return null;
}
