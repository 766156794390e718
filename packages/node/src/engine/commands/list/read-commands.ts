/** The commands that read a list. */
import { ValueType } from "@ferrite/storage";
import { INT64_MIN, NOT_NEGATABLE, integerAt } from "../arguments/integer.ts";
import { keyAt, read } from "../builders.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { basicCost, seekCost } from "../costs.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { listRangeCost, listSearchCost } from "./costs.ts";
import { rankOf, spanOf } from "./ranks.ts";

export const llen: ReadCommand = read("llen", "list", {
  summary: "Returns the number of elements of a list",
  since: "1.0.0",
  flags: ["fast"],
  keySpecs: [keyAt(1, "RO")],
  syntax: "key",
  cost: basicCost,
  run(context) {
    const { keyspace, reply } = context;
    const ref = findOfTypeToRead(context, 1, ValueType.List);
    if (ref !== OTHER_TYPE) reply.integer(ref === 0 ? 0 : keyspace.lists.length(ref));
  },
});

export const lindex: ReadCommand = read("lindex", "list", {
  summary: "Returns the element at an index of a list",
  complexity:
    "O(N) where N is the number of elements between it and the nearer end; O(1) at both ends",
  since: "1.0.0",
  syntax: "key index:integer",
  cost: seekCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const { lists } = keyspace;
    const ref = findOfTypeToRead(context, 1, ValueType.List);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) return reply.nullBulk();
    const position = integerAt(argv, 2);
    if (Number.isNaN(position)) return reply.error(NOT_AN_INTEGER);
    const length = lists.length(ref);
    const rank = rankOf(position, length);
    if (rank < 0 || rank >= length) reply.nullBulk();
    else lists.read(ref, rank, 1, reply);
  },
});

export const lrange: ReadCommand = read("lrange", "list", {
  summary: "Returns the elements between two indexes of a list",
  complexity: "O(S+N) for N elements that begin S away from the nearer end",
  since: "1.0.0",
  syntax: "key start:integer stop:integer",
  cost: listRangeCost,
  run(context) {
    const { argv, keyspace, reply } = context;
    const start = integerAt(argv, 2);
    const stop = integerAt(argv, 3);
    if (Number.isNaN(start + stop)) return reply.error(NOT_AN_INTEGER);
    const ref = findOfTypeToRead(context, 1, ValueType.List);
    if (ref === OTHER_TYPE) return;
    if (ref === 0) return reply.array(0);
    const { first, count } = spanOf(start, stop, keyspace.lists.length(ref));
    reply.array(count);
    keyspace.lists.read(ref, first, count, reply);
  },
});

export const lpos: ReadCommand = read("lpos", "list", {
  summary: "Finds the indexes of equal elements in a list",
  complexity: "O(N) where N is the number of elements compared, which `MAXLEN` limits",
  since: "6.0.6",
  syntax: "key element [RANK rank:integer] [COUNT num-matches:integer] [MAXLEN len:integer]",
  cost: listSearchCost(2),
  run(context) {
    const { argv, keyspace, reply } = context;
    const options = parseOptions(context);
    if (typeof options === "string") return reply.error(options);
    const ref = findOfTypeToRead(context, 1, ValueType.List);
    if (ref === OTHER_TYPE) return;
    const { count, rank } = options;
    const found: number[] = [];
    if (ref !== 0) {
      const isBackward = rank < 0;
      const from = isBackward ? keyspace.lists.length(ref) - 1 : 0;
      const element = { buffer: argv.buffer, start: argv.starts[2], end: argv.ends[2] };
      const where = { rank: from, count: options.compared || Infinity, isBackward };
      let passed = Math.abs(rank) - 1;
      keyspace.lists.search(ref, element, where, (at) => {
        if (passed > 0) passed--;
        else found.push(at);
        return found.length !== (count ?? 1) || count === 0;
      });
    }
    if (count !== null) {
      reply.array(found.length);
      for (const at of found) reply.integer(at);
    } else if (found.length > 0) reply.integer(found[0]);
    else reply.nullBulk();
  },
});

const RANK_IS_ZERO =
  "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list";

interface LposOptions {
  /** 1 is the first match, -1 the last one. */
  readonly rank: number;
  /** 0 means all matches. Null means one match, which is not wrapped in an array. */
  readonly count: number | null;
  /** MAXLEN: the most elements to compare, or 0 for no limit. */
  readonly compared: number;
}

/** Returns the options, or an error text. */
function parseOptions({ argv, olderRedis }: KeyContext): LposOptions | string {
  let rank = 1;
  let count: number | null = null;
  let compared = 0;
  for (let index = 3; index < argv.count; index += 2) {
    if (index + 1 === argv.count) return SYNTAX_ERROR;
    const value = integerAt(argv, index + 1);
    if (argv.isWord(index, "RANK")) {
      if (Number.isNaN(value)) return NOT_AN_INTEGER;
      if (value === 0) return RANK_IS_ZERO;
      const isLowest = argv.latin1(index + 1) === String(INT64_MIN);
      if (isLowest && !olderRedis?.hasOlderParsers) return NOT_NEGATABLE;
      rank = isLowest ? -1 : value;
    } else if (argv.isWord(index, "COUNT")) {
      if (!(value >= 0)) return "ERR COUNT can't be negative";
      count = value;
    } else if (argv.isWord(index, "MAXLEN")) {
      if (!(value >= 0)) return "ERR MAXLEN can't be negative";
      compared = value;
    } else return SYNTAX_ERROR;
  }
  return { rank, count, compared };
}
