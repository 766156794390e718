/**
 * Releases 0.2.0 and 0.3.0 imitated one of the Redis versions 7.0 to 8.6, and named it in each log record of a stream
 * command, script or transaction. Earlier releases imitated 7.0. This file lists the differences from today's behaviour
 * that decide what such a record stores, including the values that a script can read and then store. Release 0.4.0 imitated 8.8.
 */
import { LEVEL_0_4, LEVEL_0_5 } from "../feature-level.ts";

export interface OlderRedis {
  /** The version that scripts see. */
  readonly version: string;
  /** Scores, and numbers that scripts pass to commands, have 17 digits. */
  readonly hasLongDoubles: boolean;
  /** Coordinates have 17 decimal places. */
  readonly hasLongCoordinates: boolean;
  /** A consumer has one time instead of two, and an attempt that finds nothing neither creates nor touches it. */
  readonly lacksActiveTime: boolean;
  /** XSETID accepts an ID below the highest deleted one. */
  readonly ignoresDeletedIds: boolean;
  /** ENTRIESREAD may exceed the number of entries that were ever added. */
  readonly acceptsAnyEntriesRead: boolean;
  /** XINFO STREAM has no fields for idempotent writes. */
  readonly hidesIdempotency: boolean;
  /** XINFO STREAM FULL has no `nacked-count`, whatever the mark. */
  readonly hidesReleasedCount: boolean;
  /** Scripts may not pass BLOCK to XREAD and XREADGROUP. */
  readonly refusesBlockInScripts: boolean;
  /** XREADGROUP treats `+` as an invalid ID, instead of explaining that it is meaningless. */
  readonly lacksLastEntryId: boolean;
  /** The error of XREAD or XREADGROUP for unequal numbers of keys and IDs, where it differs from today's. */
  readonly unbalancedTexts: { readonly xread?: string; readonly xreadgroup?: string };
  /** Scripts have no table `os`. */
  readonly lacksOsLibrary: boolean;
  /**
   * Arguments are parsed as in 7.0, whatever the mark: SORT weights and scan cursors may be empty, LREM and LPOS accept
   * -2^63, BITCOUNT and BITPOS ignore the range of a missing key, BITCOUNT ignores the unit of a reversed negative range,
   * the condition and the fields of HEXPIRE have fixed positions,
   * REDUCE of VADD may add dimensions, and `redis.acl_check_cmd` accepts any number of arguments.
   */
  readonly hasOlderParsers: boolean;
  /** Scripts lack `server`, `redis.abort` and `cjson.decode_array_with_array_mt`, whatever the mark. */
  readonly lacksNewerLua: boolean;
  /** The reply of OBJECT REFCOUNT for this integer, or for NaN if the value is none. Small integers counted as shared, whatever the mark. */
  referenceCount(integer: number): number;
}

/** A mark is major * 100 + minor. A record without a mark follows 7.0. */
export const NO_VERSION_MARK = 0;
const NEWEST_MARK = 806;

function olderRedis(mark: number): OlderRedis {
  return {
    version: mark === NO_VERSION_MARK ? "7.0.15" : `${Math.floor(mark / 100)}.${mark % 100}.0`,
    hasLongDoubles: mark < 702,
    hasLongCoordinates: mark < 800,
    lacksActiveTime: mark < 702,
    ignoresDeletedIds: mark < 702,
    acceptsAnyEntriesRead: mark < 802,
    hidesIdempotency: mark < 806,
    refusesBlockInScripts: mark < 702,
    lacksLastEntryId: mark < 704,
    unbalancedTexts: unbalancedTexts(mark),
    lacksOsLibrary: mark < 704,
    hidesReleasedCount: true,
    hasOlderParsers: true,
    lacksNewerLua: true,
    referenceCount: (integer) => (integer >= 0 && integer < 10_000 ? 2 ** 31 - 1 : 1),
  };
}

function unbalancedTexts(mark: number): OlderRedis["unbalancedTexts"] {
  const rest = "list of streams: for each stream key an ID or '$' must be specified.";
  const ofBoth = `ERR Unbalanced XREAD ${rest}`;
  if (mark < 702) return { xread: ofBoth, xreadgroup: ofBoth };
  return mark < 800 ? { xread: `ERR Unbalanced 'xread' ${rest}` } : {};
}

/** The errors with which these releases denied a script's command, whatever the mark. */
export const OLDER_SCRIPT_DENIALS = {
  command: "ERR The user executing the script can't run this command or subcommand",
  key: "ERR The user executing the script can't access at least one of the keys mentioned in the command arguments",
  channel:
    "ERR The user executing the script can't publish to the channel mentioned in the command",
  database: "ERR The user executing the script has no permission to access the database",
} as const;

const UNMARKED_REDIS: OlderRedis = olderRedis(NO_VERSION_MARK);

const MARKED: ReadonlyMap<number, OlderRedis> = new Map(
  [702, 704, 800, 802, 804, NEWEST_MARK].map((mark) => [mark, olderRedis(mark)]),
);

const RELEASE_0_4: OlderRedis = {
  ...olderRedis(808),
  hidesReleasedCount: false,
  hasOlderParsers: false,
  lacksNewerLua: false,
  referenceCount: () => 1,
};

/** The rules for a record with this mark, or undefined if today's rules apply. */
export function olderRedisOf(featureLevel: number, mark: number): OlderRedis | undefined {
  if (featureLevel >= LEVEL_0_5) return undefined;
  return featureLevel >= LEVEL_0_4 ? RELEASE_0_4 : (MARKED.get(mark) ?? UNMARKED_REDIS);
}
