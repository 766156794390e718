/** BF.SCANDUMP and BF.LOADCHUNK, which copy a Bloom filter in chunks. */
import { ValueType } from "@ferrite/storage";
import { arg, KEY, read, write } from "../builders.ts";
import type { ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { loadChunkCost } from "../sketch/costs.ts";
import { GROWN_KEY, READ_KEY } from "../sketch/key-specs.ts";
import { readInteger } from "../sketch/options.ts";
import { dumpHead, loadHead } from "./bloom-dump.ts";
import { BloomFilter } from "./bloom-filter.ts";
import { bloomCost } from "./costs.ts";
import { NOT_FOUND, requireFilter } from "./found-filter.ts";

/** BF.SCANDUMP key iterator */
export const bfScandump: ReadCommand = read("bf.scandump", "probabilistic", {
  summary: "Serializes a Bloom filter in chunks for BF.LOADCHUNK",
  complexity: "O(N) for N bytes in the chunk",
  since: "1.0.0",
  arity: 3,
  flags: ["readonly", "fast"],
  categories: ["slow"],
  keySpecs: READ_KEY,
  arguments: [KEY, arg("iterator", "integer")],
  cost: bloomCost,
  /** The iterator is 0 for the header, and after that one more than the number of filter bytes returned so far. */
  run(context) {
    const { argv, reply } = context;
    const filter = requireFilter(context);
    if (filter === null) return;
    const iterator = readInteger(argv, 2);
    if (Number.isNaN(iterator)) {
      reply.error("Second argument must be numeric");
      return;
    }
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

/** BF.LOADCHUNK key iterator data */
export const bfLoadchunk: WriteCommand = write("bf.loadchunk", "probabilistic", {
  summary: "Restores a Bloom filter chunk returned by BF.SCANDUMP",
  complexity: "O(N) for N bytes in the chunk",
  since: "1.0.0",
  arity: 4,
  flags: ["write", "denyoom"],
  keySpecs: GROWN_KEY,
  arguments: [KEY, arg("iterator", "integer"), arg("data", "string")],
  cost: loadChunkCost,
  run(context) {
    const { argv, reply } = context;
    const iterator = readInteger(argv, 2);
    if (Number.isNaN(iterator)) {
      reply.error("ERR Second argument must be numeric");
      return;
    }
    const ref = findOfType(context, 1, ValueType.Bloom);
    if (ref === OTHER_TYPE) return;
    const refusal = ref === 0 ? loadFirst(context, iterator) : loadPiece(context, ref, iterator);
    if (refusal !== null) {
      reply.error(refusal);
      return;
    }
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
