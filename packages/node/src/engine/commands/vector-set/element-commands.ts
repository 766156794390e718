/** The commands on single elements of a vector set, apart from VADD. */
import { Quantization } from "@ferrite/storage";
import { readStoredVector } from "../../rdb/module-values.ts";
import { shortDecimal } from "../../resp/double.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { read, write } from "../builders.ts";
import type { KeyContext, ReadCommand, WriteCommand } from "../command.ts";
import { costPerArgument, SEEK_NS, seekCost } from "../costs.ts";
import { KeyEvent } from "../key-event.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { REDUCED_KEY } from "../sketch/key-specs.ts";
import {
  findElement,
  openSetToRead,
  openSetToWrite,
  quantizationName,
  replyAttribute,
} from "./found-set.ts";
import { vectorCost } from "./scan-cost.ts";
import { attributeProblem } from "./vadd.ts";

export const vismember: ReadCommand = read("vismember", "vector-set", {
  summary: "Checks whether an element is in a vector set",
  complexity: "O(log(N)) for N elements",
  since: "8.2.0",
  syntax: "key element",
  cost: seekCost,
  run(context) {
    const found = openSetToRead(context);
    if (found !== "refused") context.reply.boolean(found === "open" && findElement(context, 2));
  },
});

const FACTS = { group: "vector-set", since: "8.0.0", flags: ["fast"] } as const;

export const vemb: ReadCommand = read("vemb", FACTS, {
  summary: "Returns the vector of an element at its stored precision",
  complexity: "O(log(N) + D): N elements of D numbers",
  syntax: "key element [RAW]",
  cost: vectorCost,
  run(context) {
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
  },
});

function replyNumbers({ keyspace, reply }: KeyContext): void {
  const numbers = new Float32Array(keyspace.vectorSets.dimensions);
  readStoredVector(keyspace.vectorSets, numbers);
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

export const vgetattr: ReadCommand = read("vgetattr", FACTS, {
  summary: "Returns the attribute of an element",
  complexity: "O(log(N)) for N elements",
  syntax: "key element",
  cost: seekCost,
  run(context) {
    const found = openSetToRead(context);
    if (found === "refused") return;
    if (found === "open" && findElement(context, 2)) replyAttribute(context);
    else context.reply.nullBulk();
  },
});

export const vsetattr: WriteCommand = write("vsetattr", FACTS, {
  summary: "Sets the attribute of an element; an empty string removes it",
  differs: "an attribute is limited to 1 MiB",
  complexity: "O(log(N)) for N elements",
  syntax: "key element json",
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { argv, keyspace, reply } = context;
    const found = openSetToWrite(context);
    if (found === "refused") return;
    const problem = attributeProblem(argv, 3);
    if (problem !== null) return reply.error(problem);
    const isThere = found === "open" && findElement(context, 2);
    if (isThere) {
      keyspace.vectorSets.setAttribute(attribute.set(argv, 3));
      context.changed(1, KeyEvent.Module, "vsetattr");
    }
    reply.boolean(isThere);
  },
});

const attribute = new ArgumentRange();

export const vrem: WriteCommand = write("vrem", "vector-set", {
  summary: "Removes an element from a vector set",
  complexity: "O(log(N)) for N elements",
  since: "8.0.0",
  keySpecs: REDUCED_KEY,
  syntax: "key element",
  cost: costPerArgument(SEEK_NS),
  run(context) {
    const { argv, keyspace, reply } = context;
    const found = openSetToWrite(context);
    if (found === "refused") return;
    const { vectorSets } = keyspace;
    const isRemoved =
      found === "open" && vectorSets.delete(argv.buffer, argv.starts[2], argv.ends[2]);
    if (isRemoved)
      reportElementRemoval(context, 1, KeyEvent.Module, "vrem", vectorSets.count === 0);
    reply.boolean(isRemoved);
  },
});
