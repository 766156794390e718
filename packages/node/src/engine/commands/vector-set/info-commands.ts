/** The commands that describe a vector set. */
import { KEY, read } from "../builders.ts";
import type { ReadCommand } from "../command.ts";
import { basicCost } from "../costs.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { openSetToRead, quantizationName } from "./found-set.ts";

/** VCARD key */
export const vcard: ReadCommand = read("vcard", "vector-set", {
  summary: "Returns the number of elements of a vector set",
  complexity: "O(1)",
  since: "8.0.0",
  arity: 2,
  flags: ["readonly", "fast"],
  keySpecs: READ_KEY,
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    const found = openSetToRead(context);
    if (found === "refused") return;
    context.reply.integer(found === "open" ? context.keyspace.vectorSets.count : 0);
  },
});

/** VDIM key */
export const vdim: ReadCommand = read("vdim", "vector-set", {
  summary: "Returns the dimension of the vectors in a vector set",
  complexity: "O(1)",
  since: "8.0.0",
  arity: 2,
  flags: ["readonly", "fast"],
  keySpecs: READ_KEY,
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    const found = openSetToRead(context);
    if (found === "absent") context.reply.error("ERR key does not exist");
    if (found === "open") context.reply.integer(context.keyspace.vectorSets.dimensions);
  },
});

/** VINFO key */
export const vinfo: ReadCommand = read("vinfo", "vector-set", {
  summary: "Returns information about a vector set",
  differs: "`max-level` is 0: the value itself has no graph",
  complexity: "O(1)",
  since: "8.0.0",
  arity: 2,
  flags: ["readonly", "fast"],
  keySpecs: READ_KEY,
  arguments: [KEY],
  cost: basicCost,
  run(context) {
    const { keyspace, reply } = context;
    const found = openSetToRead(context);
    if (found === "absent") reply.nullArray();
    if (found !== "open") return;
    const set = keyspace.vectorSets;
    const numbers: readonly (readonly [string, number])[] = [
      ["hnsw-m", set.links],
      ["vector-dim", set.dimensions],
      ["projection-input-dim", set.inputDimensions],
      ["size", set.count],
      ["max-level", 0],
      ["attributes-count", set.attributes],
      ["vset-uid", set.uid],
      ["hnsw-max-node-uid", set.newestId],
    ];
    reply.map(numbers.length + 1);
    reply.simple("quant-type");
    reply.simple(quantizationName(set.quantization));
    for (const [name, value] of numbers) {
      reply.simple(name);
      reply.integer(value);
    }
  },
});
