/** CF.SCANDUMP and CF.LOADCHUNK, which copy a cuckoo filter in chunks. */
import { ValueType } from "@ferrite/storage";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import { arg, KEY, read, write } from "../builders.ts";
import type { ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { basicCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { loadChunkCost } from "../sketch/costs.ts";
import { GROWN_KEY, READ_KEY } from "../sketch/key-specs.ts";
import { readInteger } from "../sketch/options.ts";
import { dumpHead, HEAD_BYTES, loadHead } from "./cuckoo-dump.ts";
import { CuckooFilter } from "./cuckoo-filter.ts";
import { NOT_FOUND, requireFilter } from "./found-filter.ts";

/** CF.SCANDUMP key iterator */
export const cfScandump: ReadCommand = read("cf.scandump", "probabilistic", {
  summary: "Serializes a cuckoo filter in chunks for CF.LOADCHUNK",
  complexity: "O(N) for N bytes in the chunk",
  since: "1.0.0",
  arity: 3,
  flags: ["readonly", "fast"],
  categories: ["slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, arg("iterator", "integer")],
  cost: basicCost,
  /** The iterator is 0 for the head, and then one more than the slots that were given. */
  run(context) {
    const { argv, reply } = context;
    const iterator = readInteger(argv, 2);
    if (Number.isNaN(iterator)) {
      reply.error("Invalid position");
      return;
    }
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

/** CF.LOADCHUNK key iterator data */
export const cfLoadchunk: WriteCommand = write("cf.loadchunk", "probabilistic", {
  summary: "Restores a cuckoo filter chunk returned by CF.SCANDUMP",
  complexity: "O(N) for N bytes in the chunk",
  since: "1.0.0",
  arity: 4,
  flags: ["write", "denyoom"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, arg("iterator", "integer"), arg("data", "string")],
  cost: loadChunkCost,
  run(context) {
    const { argv, reply } = context;
    const iterator = readInteger(argv, 2);
    if (Number.isNaN(iterator) || iterator === 0) {
      reply.error("Invalid position");
      return;
    }
    const ref = findOfType(context, 1, ValueType.Cuckoo);
    if (ref === OTHER_TYPE) return;
    const refusal = iterator === 1 ? loadFirst(context, ref) : loadPiece(context, ref, iterator);
    if (refusal !== null) {
      reply.error(refusal);
      return;
    }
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
