import { formatGeneral } from "../../lua/numbers/format-number.ts";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import type { BloomPart } from "./bloom-filter.ts";
import { requireFilter } from "./found-filter.ts";
import { bloomCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** BF.DEBUG key: what RedisBloom's documentation does not name, and tests of clients compare filters by. */
export const bfDebug: ReadCommand = {
  kind: "read",
  name: "bf.debug",
  summary: "Returns information about each part of a Bloom filter",
  complexity: "O(N) where N is the number of parts",
  since: "1.0.0",
  group: "probabilistic",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY],
  cost: bloomCost,
  run: runDebug,
};

/** Of C's %g. */
const RATIO_DIGITS = 6;

function runDebug(context: KeyContext): void {
  const { reply } = context;
  const filter = requireFilter(context);
  if (filter === null) return;
  const { items, parts } = filter;
  reply.array(1 + parts.length);
  reply.bulkText(`size:${items}`);
  for (const part of parts) reply.bulkText(describePart(part));
}

function describePart({ bytes, hashes, capacity, items, errorRate }: BloomPart): string {
  const ratio = formatGeneral(errorRate, RATIO_DIGITS, false);
  return `bytes:${bytes} bits:${bytes * 8} hashes:${hashes} hashwidth:64 capacity:${capacity} size:${items} ratio:${ratio}`;
}
