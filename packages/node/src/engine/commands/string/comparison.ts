/** The conditions of SET and DELEX on a key's current value, or on its digest. */
import type { EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { xxh3 } from "../algorithms/xxh3.ts";
import type { KeyContext } from "../command.ts";
import type { Cost } from "../views/budget-view.ts";
import { valueCost } from "./costs.ts";
import { refused } from "../error-texts.ts";

const COMPARISONS = ["IFEQ", "IFNE", "IFDEQ", "IFDNE"] as const;
export type Comparison = (typeof COMPARISONS)[number];

const DIGEST_DIGITS = 16;
const DIGEST_NS_PER_BYTE = 20;

export const COMPARISON_ARGUMENTS: readonly string[] = COMPARISONS.map(
  (token) =>
    `${token} ${token.toLowerCase()}-${token.startsWith("IFD") ? "digest:integer" : "value"}`,
);

export function comparisonAt(argv: Argv, index: number): Comparison | undefined {
  return COMPARISONS.find((word) => argv.isWord(index, word));
}

export const digestCost: Cost = (estimate) =>
  estimate.work(2000 + estimate.valueBytes(1) * DIGEST_NS_PER_BYTE);

/** A plain comparison costs no more than its argument. A digest and the GET option read the whole value. */
export const conditionCost: Cost = (estimate) => {
  const { argv } = estimate;
  if (argv.count <= 3) return;
  for (let index = 2; index < argv.count; index++) {
    if (argv.isWord(index, "IFDEQ") || argv.isWord(index, "IFDNE")) digestCost(estimate);
    else if (argv.isWord(index, "GET")) valueCost(estimate);
  }
};

export function digestOf(keyspace: KeyspaceApi, ref: EntryRef): string {
  return xxh3(valueOf(keyspace, ref)).toString(16).padStart(DIGEST_DIGITS, "0");
}

/** Whether the string of `ref`, or a missing key (0), meets the comparison with argument `index`. Null after an error reply. */
export function meets(
  { argv, keyspace, reply }: KeyContext,
  ref: EntryRef,
  comparison: Comparison,
  index: number,
): boolean | null {
  const wantsEqual = comparison.endsWith("EQ");
  if (ref === 0) return !wantsEqual;
  if (!comparison.startsWith("IFD"))
    return valueOf(keyspace, ref).equals(argv.bytes(index)) === wantsEqual;
  if (argv.length(index) === DIGEST_DIGITS)
    return (digestOf(keyspace, ref) === argv.latin1(index).toLowerCase()) === wantsEqual;
  return refused(reply, `ERR must be exactly ${DIGEST_DIGITS} hexadecimal characters`);
}

function valueOf(keyspace: KeyspaceApi, ref: EntryRef): Buffer {
  const start = keyspace.valueStart(ref);
  return keyspace.valueBuffer(ref).subarray(start, start + keyspace.valueLength(ref));
}
