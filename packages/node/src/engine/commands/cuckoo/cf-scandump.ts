import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { readInteger } from "../sketch/options.ts";
import { dumpHead } from "./cuckoo-dump.ts";
import { requireFilter } from "./found-filter.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** CF.SCANDUMP key iterator */
export const cfScandump: ReadCommand = {
  kind: "read",
  name: "cf.scandump",
  summary: "Serializes a cuckoo filter in chunks for CF.LOADCHUNK",
  complexity: "O(N) for N bytes in the chunk",
  since: "1.0.0",
  group: "probabilistic",
  arity: 3,
  flags: ["readonly", "fast"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "iterator", type: "integer" }],
  cost: basicCost,
  run: runScandump,
};

const PIECE_BYTES_MAX = 16 * 1024 * 1024;

/** The iterator is 0 for the head, and then one more than the slots that were given. */
function runScandump(context: KeyContext): void {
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
}
