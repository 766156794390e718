/** The commands that add elements at an end of a list. */
import { ValueType, type ListSide } from "@ferrite/storage";
import { keyAt, write, type SharedFacts } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { pushEvent } from "./ranks.ts";

/** Pushes the elements from argument 2 on, in order. A missing list is created only with `mayMake`. */
function pushElements(context: WriteContext, side: ListSide, mayMake: boolean): void {
  const { argv, keyspace, nowMs, reply } = context;
  const { lists } = keyspace;
  const ref = findOfType(context, 1, ValueType.List);
  if (ref === OTHER_TYPE) return;
  if (ref === 0 && !mayMake) return reply.integer(0);
  const { buffer, starts, ends } = argv;
  if (ref === 0) lists.writer.beginNew({ buffer, start: starts[1], end: ends[1] }, side, nowMs);
  else lists.writer.begin(ref, side);
  for (let index = 2; index < argv.count; index++) {
    lists.writer.bulkRange(buffer, starts[index], ends[index]);
  }
  const list = lists.writer.end();
  context.changed(1, KeyEvent.List, pushEvent(side));
  reply.integer(lists.length(list));
}

const PUSH = {
  group: "list",
  complexity: "O(1) for each element",
  flags: ["denyoom", "fast"],
  keySpecs: [keyAt(1, "RW", "insert")],
  syntax: "key element...",
} satisfies SharedFacts;

export const lpush: WriteCommand = write("lpush", PUSH, {
  summary: "Adds elements at the head of a list",
  since: "1.0.0",
  history: [["2.4.0", "Accepts multiple elements."]],
  cost: basicCost,
  run: (context) => pushElements(context, "start", true),
});

export const rpush: WriteCommand = write("rpush", PUSH, {
  summary: "Adds elements at the tail of a list",
  since: "1.0.0",
  history: [["2.4.0", "Accepts multiple elements."]],
  cost: basicCost,
  run: (context) => pushElements(context, "end", true),
});

export const lpushx: WriteCommand = write("lpushx", PUSH, {
  summary: "Adds elements at the head of a list only if it exists",
  since: "2.2.0",
  history: [["4.0.0", "Accepts multiple elements."]],
  cost: basicCost,
  run: (context) => pushElements(context, "start", false),
});

export const rpushx: WriteCommand = write("rpushx", PUSH, {
  summary: "Adds elements at the tail of a list only if it exists",
  since: "2.2.0",
  history: [["4.0.0", "Accepts multiple elements."]],
  cost: basicCost,
  run: (context) => pushElements(context, "end", false),
});
