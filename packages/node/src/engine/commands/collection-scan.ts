/** The shared implementation of HSCAN, SSCAN and ZSCAN. */
import { ValueType, type ByteRange, type EntryRef } from "@ferrite/storage";
import { ByteStrings } from "./algorithms/byte-strings.ts";
import type { KeyContext } from "./command.ts";
import { matchesWithEffort } from "./effort.ts";
import { findOfTypeToRead, OTHER_TYPE } from "./lookup.ts";
import {
  INVALID_CURSOR,
  parseCursor,
  parseScanOptions,
  type ScanExtra,
} from "./arguments/scan-options.ts";
import { COPY_NS, collectionScanCost } from "./costs.ts";
import { FEATURE_LEVEL_MAX } from "../feature-level.ts";
import { hasRedis8Options } from "../replay/level-rules.ts";
import type { SharedFacts } from "./builders.ts";

export const SCAN_ARGUMENTS = "cursor:integer [MATCH pattern:pattern] [COUNT count:integer]";

/** How the commands that take a pattern differ from Redis. */
export const LONG_PATTERNS =
  "patterns longer than 4,096 bytes are rejected, because matching time grows with pattern length";

/** Enough for a scan with the default count. */
const EXPECTED_STRINGS = 32;

export interface ScannedRange {
  /** The hash at which the scan resumes; 0 starts it. */
  readonly cursor: number;
  readonly count: number;
}

/** Passes each element of a range to `add`, with its value if it has one. Returns the next cursor, or 0 at the end. */
export type ScanElements = (
  ref: EntryRef,
  range: ScannedRange,
  add: (buffer: Buffer, start: number, end: number, value?: ByteRange) => void,
) => number;

/** Runs a scan of the collection at argument 1, and writes the reply. */
export function scanCollection(context: KeyContext, type: ValueType, scan: ScanElements): void {
  const { reply, budget } = context;
  const cursor = parseCursor(context, 2);
  if (cursor === null) return reply.error(INVALID_CURSOR);
  const ref = findOfTypeToRead(context, 1, type);
  if (ref === OTHER_TYPE) return;
  const found = new ByteStrings(EXPECTED_STRINGS);
  let next = 0;
  if (ref !== 0) {
    const options = parseScanOptions(context, 3, extraOption(context, type));
    if (typeof options === "string") return reply.error(options);
    const { count, glob, noValues } = options;
    next = scan(ref, { cursor: Number(cursor), count }, (buffer, start, end, value) => {
      if (glob !== null && !matchesWithEffort(budget, glob, buffer, start, end)) return;
      const hasValue = value !== undefined && !noValues;
      const bytes = end - start + (hasValue ? value.end - value.start : 0);
      budget?.require(bytes * COPY_NS, bytes * 2);
      found.add(buffer, start, end);
      if (hasValue) found.add(value.buffer, value.start, value.end);
    });
  }
  reply.array(2);
  reply.bulkText(String(next));
  reply.array(found.count);
  found.handTo(reply);
}

function extraOption(
  { featureLevel = FEATURE_LEVEL_MAX }: KeyContext,
  type: ValueType,
): ScanExtra | undefined {
  if (type === ValueType.Hash) return "noValues";
  return type === ValueType.SortedSet && hasRedis8Options(featureLevel) ? "noScores" : undefined;
}

/** The facts that HSCAN, SSCAN and ZSCAN share. */
export const COLLECTION_SCAN: Required<
  Pick<SharedFacts, "differs" | "since" | "syntax" | "tips" | "cost">
> = {
  differs: LONG_PATTERNS,
  since: "2.8.0",
  syntax: `key ${SCAN_ARGUMENTS}`,
  tips: ["nondeterministic_output"],
  cost: collectionScanCost,
};
