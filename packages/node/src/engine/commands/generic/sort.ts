/** SORT and SORT_RO. */
import { keyAt, LIMIT_OPTION, read, write } from "../builders.ts";
import type { ReadCommand, WriteCommand, KeySpec } from "../command.ts";
import { sortCost } from "./costs.ts";
import { sortElements } from "./sort-elements.ts";
import { sortDestination, unnamedSortKeys } from "./sort-options.ts";

const PATTERN_KEYS: KeySpec = {
  flags: ["RO", "access"],
  notes: "BY and GET: the keys are named by what the sorted elements hold",
  beginSearch: { kind: "unknown" },
  findKeys: { kind: "unknown" },
};

const SORT_ARGUMENTS =
  `key [BY by-pattern(pattern):pattern#1] ${LIMIT_OPTION} ` +
  "[<GET get-pattern(pattern):pattern#1>...] [order: ASC | DESC] [ALPHA(sorting)]";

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
  syntax: `${SORT_ARGUMENTS} [STORE destination:key#2]`,
  furtherKeysOf: sortDestination,
  unnamedKeysOf: unnamedSortKeys,
  grows: "byCopies",
  cost: sortCost,
  run: (context) => sortElements(context, context),
});

export const sortRo: ReadCommand = read("sort_ro", "generic", {
  summary: "Returns the sorted elements of a list, set or sorted set",
  complexity: "O(N+M*log(M)) for N elements of which M are returned; O(N) without sorting",
  since: "7.0.0",
  flags: ["movablekeys"],
  categories: ["set", "sortedset", "list", "dangerous"],
  keySpecs: [keyAt(1, "RO", "access"), PATTERN_KEYS],
  syntax: SORT_ARGUMENTS,
  unnamedKeysOf: unnamedSortKeys,
  cost: sortCost,
  run: (context) => sortElements(context, null),
});
