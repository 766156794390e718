import { Quantization } from "@ferrite/storage";
import { VECTOR_SETS_LEVEL } from "../../feature-level.ts";
import { readKeptVector } from "../../rdb/kept-vector.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { findElement, openSetToRead } from "./found-set.ts";
import { quantizationName } from "./quantization-name.ts";
import { shortDecimal } from "../../resp/short-decimal.ts";
import { vectorCost } from "./scan-cost.ts";
import { KEY } from "../key-specs.ts";

/** VEMB key element [RAW] */
export const vemb: ReadCommand = {
  kind: "read",
  name: "vemb",
  summary: "Returns the vector of an element at its stored precision",
  complexity: "O(log(N) + D): N elements of D numbers",
  since: "8.0.0",
  group: "vector-set",
  arity: -3,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: VECTOR_SETS_LEVEL,
  arguments: [
    KEY,
    { name: "element", type: "string" },
    { name: "raw", type: "pure-token", token: "RAW", flags: ["optional"] },
  ],
  cost: vectorCost,
  run: runVemb,
};

function runVemb(context: KeyContext): void {
  const { argv, reply } = context;
  for (let index = 3; index < argv.count; index++) {
    if (argv.isWord(index, "RAW")) continue;
    reply.error("ERR invalid option");
    return;
  }
  const found = openSetToRead(context);
  if (found === "refused") return;
  if (found === "absent" || !findElement(context, 2)) reply.nullBulk();
  else if (argv.count > 3) replyRaw(context);
  else replyNumbers(context);
}

function replyNumbers({ keyspace, reply }: KeyContext): void {
  const numbers = new Float32Array(keyspace.vectorSets.dimensions);
  readKeptVector(keyspace.vectorSets, numbers);
  reply.array(numbers.length);
  for (const number of numbers) reply.decimal(shortDecimal(number));
}

function replyRaw({ keyspace, reply }: KeyContext): void {
  const { quantization, buffer, vectorStart, vectorEnd, norm, range } = keyspace.vectorSets;
  const hasRange = quantization === Quantization.Byte;
  reply.array(hasRange ? 4 : 3);
  reply.simple(quantizationName(quantization));
  reply.bulkRange(buffer, vectorStart, vectorEnd);
  reply.decimal(shortDecimal(norm));
  if (hasRange) reply.decimal(shortDecimal(range));
}
