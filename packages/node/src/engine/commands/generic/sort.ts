/** SORT and SORT_RO. */
import { arg, KEY, keyAt, LIMIT_OPTION, oneOf, optional, read, word, write } from "../builders.ts";
import type { ReadCommand, WriteCommand, CommandArgument, KeySpec } from "../command.ts";
import { sortCost } from "./costs.ts";
import { sortElements } from "./sort-elements.ts";
import { sortDestination, unnamedSortKeys } from "./sort-options.ts";

const PATTERN_KEYS: KeySpec = {
  flags: ["RO", "access"],
  notes: "BY and GET: the keys are named by what the sorted elements hold",
  beginSearch: { kind: "unknown" },
  findKeys: { kind: "unknown" },
};

const SORT_ARGUMENTS: readonly CommandArgument[] = [
  KEY,
  { ...optional(arg("by-pattern", "pattern", "BY")), displayText: "pattern", keySpecIndex: 1 },
  LIMIT_OPTION,
  {
    ...arg("get-pattern", "pattern", "GET"),
    displayText: "pattern",
    keySpecIndex: 1,
    flags: ["optional", "multiple", "multiple_token"],
  },
  optional(oneOf("order", word("ASC"), word("DESC"))),
  optional(word("ALPHA", "sorting")),
];

/** SORT key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA] [STORE destination] */
export const sort: WriteCommand = write("sort", "generic", {
  summary: "Sorts the elements of a list, set or sorted set, and can store the result",
  complexity: "O(N+M*log(M)) for N elements of which M are returned; O(N) without sorting",
  since: "1.0.0",
  flags: ["denyoom", "movablekeys"],
  categories: ["set", "sortedset", "list", "dangerous"],
  keySpecs: [
    keyAt(1, "RO", "access"),
    PATTERN_KEYS,
    {
      flags: ["OW", "update"],
      notes: "STORE: the word can stand anywhere among the options",
      beginSearch: { kind: "unknown" },
      findKeys: { kind: "unknown" },
    },
  ],
  arguments: [
    ...SORT_ARGUMENTS,
    { name: "destination", type: "key", keySpecIndex: 2, token: "STORE", flags: ["optional"] },
  ],
  furtherKeysOf: sortDestination,
  unnamedKeysOf: unnamedSortKeys,
  grows: "byCopies",
  cost: sortCost,
  run: (context) => sortElements(context, context),
});

/** SORT_RO key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA] */
export const sortRo: ReadCommand = read("sort_ro", "generic", {
  summary: "Returns the sorted elements of a list, set or sorted set",
  complexity: "O(N+M*log(M)) for N elements of which M are returned; O(N) without sorting",
  since: "7.0.0",
  flags: ["movablekeys"],
  categories: ["set", "sortedset", "list", "dangerous"],
  keySpecs: [keyAt(1, "RO", "access"), PATTERN_KEYS],
  arguments: SORT_ARGUMENTS,
  unnamedKeysOf: unnamedSortKeys,
  cost: sortCost,
  run: (context) => sortElements(context, null),
});
