import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { readInteger } from "../sketch/options.ts";
import { dumpHead } from "./bloom-dump.ts";
import { requireFilter } from "./found-filter.ts";
import { bloomCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** BF.SCANDUMP key iterator */
export const bfScandump: ReadCommand = {
  kind: "read",
  name: "bf.scandump",
  summary: "Serializes a Bloom filter in chunks for BF.LOADCHUNK",
  complexity: "O(N) for N bytes in the chunk",
  since: "1.0.0",
  group: "probabilistic",
  arity: 3,
  flags: ["readonly", "fast"],
  categories: ["read", "slow"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "iterator", type: "integer" }],
  cost: bloomCost,
  run: runScandump,
};

const PIECE_BYTES_MAX = 16 * 1024 * 1024;

/** The iterator is 0 for the head, and then one more than the bytes of bits that were given. */
function runScandump(context: KeyContext): void {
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
}
