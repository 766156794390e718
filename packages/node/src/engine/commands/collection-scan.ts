/** The shared implementation of HSCAN, SSCAN and ZSCAN. */
import { ValueType, type EntryRef } from "@ferrite/storage";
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
import { COPY_NS } from "./costs.ts";
import { FEATURE_LEVEL_MAX } from "../feature-level.ts";
import { hasRedis8Options } from "../replay/level-rules.ts";

export interface ScannedRange {
  /** The hash at which the scan resumes; 0 starts it. */
  readonly cursor: number;
  readonly count: number;
}

/** Passes each element of a range to `add`, with its value if it has one. Returns the next cursor, or 0 at the end. */
export type ScanElements = (
  ref: EntryRef,
  range: ScannedRange,
  add: (name: Uint8Array, value?: Uint8Array) => void,
) => number;

/** Runs a scan of the collection at argument 1, and writes the reply. */
export function scanCollection(context: KeyContext, type: ValueType, scan: ScanElements): void {
  const { argv, reply, budget } = context;
  const cursor = parseCursor(context, 2);
  if (cursor === null) {
    reply.error(INVALID_CURSOR);
    return;
  }
  const ref = findOfTypeToRead(context, 1, type);
  if (ref === OTHER_TYPE) return;
  const found = new ByteStrings();
  let next = 0;
  if (ref !== 0) {
    const options = parseScanOptions(argv, 3, extraOption(context, type));
    if (typeof options === "string") {
      reply.error(options);
      return;
    }
    const { count, glob, noValues } = options;
    next = scan(ref, { cursor: Number(cursor), count }, (name, value) => {
      if (glob !== null && !matchesWithEffort(budget, glob, name, 0, name.length)) return;
      const bytes = name.length + (noValues ? 0 : (value?.length ?? 0));
      budget?.require(bytes * COPY_NS, bytes * 2);
      found.add(name, 0, name.length);
      if (value !== undefined && !noValues) found.add(value, 0, value.length);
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
