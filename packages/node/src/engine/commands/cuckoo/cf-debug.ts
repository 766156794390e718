import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { requireFilter } from "./found-filter.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** CF.DEBUG key: CF.INFO in one line, for tests. */
export const cfDebug: ReadCommand = {
  kind: "read",
  name: "cf.debug",
  summary: "Returns information about a cuckoo filter in one line",
  complexity: "O(1)",
  since: "1.0.0",
  group: "probabilistic",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY],
  cost: basicCost,
  run: runDebug,
};

function runDebug(context: KeyContext): void {
  const filter = requireFilter(context);
  if (filter === null) return;
  const { settings, partCount, items, deleted } = filter;
  const { bucketSize, buckets, iterations, expansion } = settings;
  context.reply.bulkText(
    `bktsize:${bucketSize} buckets:${buckets} items:${items} deletes:${deleted} filters:${partCount} max_iterations:${iterations} expansion:${expansion}`,
  );
}
