import { REDIS_8_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { basicCost, integerAt } from "../costs.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey } from "../lookup.ts";
import { msetnx } from "./msetnx.ts";
import { parseSetOptions } from "./set-options.ts";
import { expiryOf, set } from "./set.ts";
import { storeArgument } from "./value.ts";

/** MSETEX numkeys key value [key value ...] [NX | XX] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL] */
export const msetex: WriteCommand = {
  kind: "write",
  name: "msetex",
  summary: "Sets several strings with one condition and expiration",
  complexity: "O(N) where N is the number of keys given",
  since: "8.4.0",
  group: "string",
  arity: -4,
  needsLevel: REDIS_8_LEVEL,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "string", "slow"],
  keySpecs: [
    {
      flags: ["OW", "update"],
      beginSearch: { kind: "index", index: 1 },
      findKeys: { kind: "keynum", keyNumberIndex: 0, firstKey: 1, keyStep: 2 },
    },
  ],
  arguments: [
    { name: "numkeys", type: "integer" },
    ...msetnx.arguments,
    {
      name: "condition",
      type: "oneof",
      flags: ["optional"],
      arguments: [
        { name: "nx", type: "pure-token", token: "NX" },
        { name: "xx", type: "pure-token", token: "XX" },
      ],
    },
    ...set.arguments.filter(({ name }) => name === "expiration"),
  ],
  tips: ["request_policy:multi_shard", "response_policy:all_succeeded"],
  cost: basicCost,
  run: runMsetex,
};

function runMsetex(context: WriteContext): void {
  const { argv, reply } = context;
  const count = integerAt(argv, 1);
  if (!(count > 0 && count < 2 ** 31)) return reply.error("ERR invalid numkeys value");
  const end = 2 + 2 * count;
  if (end > argv.count) return reply.error("ERR wrong number of key-value pairs");
  const options = parseSetOptions(argv, end, "msetex");
  if (options === null) return reply.error(SYNTAX_ERROR);
  const expireAtMs = expiryOf(context, options, "msetex");
  if (expireAtMs === null) return undefined;
  for (let key = 2; key < end && options.condition !== null; key += 2) {
    if ((findKey(context, key) !== 0) !== (options.condition === "XX")) return reply.integer(0);
  }
  for (let key = 2; key < end; key += 2) {
    storeArgument(context, { key, value: key + 1 }, expireAtMs);
    context.changed(key, KeyEvent.String, "set");
    if (options.expiryForm !== null) context.happened(key, KeyEvent.Generic, "expire");
  }
  return reply.integer(1);
}
