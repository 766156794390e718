/** Parses the options of XREAD and XREADGROUP. */
import type { Argv } from "../../resp/argv.ts";
import type { KeyContext } from "../command.ts";
import { NOT_AN_INTEGER, refused, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { millisecondsArgument } from "../timeout.ts";
import { FEATURE_LEVEL_MAX } from "../../feature-level.ts";
import { hasRedis812, hasRedis8Options } from "../../replay/level-rules.ts";
import { ReadAllowance } from "./read-allowance.ts";

/** No entry takes less of a reply, so MAXSIZE also bounds the estimated work. */
const ENTRY_BYTES_MIN = 16;
export const LIMITS_SYNTAX = "[MAXCOUNT maxcount:integer]@8.10.0 [MAXSIZE maxsize:integer]@8.10.0";

export interface ReadOptions {
  /** The index of the first key. One ID per key follows the keys. */
  readonly keysFrom: number;
  readonly streams: number;
  /** The most entries per stream. */
  readonly most: number;
  /** The index of the group argument, which the consumer follows; 0 for XREAD. */
  readonly group: number;
  readonly isAcknowledged: boolean;
  /** Infinity blocks indefinitely, and null does not block. */
  readonly blockMs: number | null;
  /** Pending entries that have been idle for this long are claimed first; null without CLAIM. */
  readonly claimIdleMs: number | null;
  /** Null without MAXCOUNT and MAXSIZE. */
  readonly allowance: ReadAllowance | null;
}

/** Returns null after an error reply. */
export function readOptions(context: KeyContext, isGroup: boolean): ReadOptions | null {
  const options = parseReadOptions(context.argv, isGroup, context.featureLevel);
  if (typeof options !== "string") return options;
  const olderText = context.olderRedis?.unbalancedTexts[isGroup ? "xreadgroup" : "xread"];
  return refused(
    context.reply,
    options === unbalancedText(isGroup) ? (olderText ?? options) : options,
  );
}

function unbalancedText(isGroup: boolean): string {
  const [name, ids] = isGroup ? ["xreadgroup", "ID or '>'"] : ["xread", "ID, '+', or '$'"];
  return `ERR Unbalanced '${name}' list of streams: for each stream key an ${ids} must be specified.`;
}

/** Implements `timeoutMsOf` of `WaitingWrite` and `WaitingRead`. */
export function readTimeoutMsOf(
  argv: Argv,
  isGroup: boolean,
  featureLevel?: number,
): number | null {
  const options = parseReadOptions(argv, isGroup, featureLevel);
  return typeof options === "string" ? null : options.blockMs;
}

/** Implements `WaitingWrite.portionOf`. A consumer without COUNT takes all new entries. */
export function portionOf(argv: Argv): number {
  const options = parseReadOptions(argv, true);
  return typeof options === "string" ? Infinity : options.most;
}

export function parseReadOptions(
  argv: Argv,
  isGroup: boolean,
  featureLevel: number = FEATURE_LEVEL_MAX,
): ReadOptions | string {
  const options: { -readonly [Name in keyof ReadOptions]: ReadOptions[Name] } = {
    keysFrom: 0,
    streams: 0,
    most: Infinity,
    group: 0,
    isAcknowledged: false,
    blockMs: null,
    claimIdleMs: null,
    allowance: null,
  };
  let countMax = Infinity;
  let bytesMax = Infinity;

  for (let index = 1; index < argv.count && options.keysFrom === 0; index += 1) {
    const left = argv.count - index - 1;
    if (left > 0 && argv.isWord(index, "BLOCK")) {
      index += 1;
      const timeout = millisecondsArgument(argv, index);
      if (typeof timeout === "string") return timeout;
      options.blockMs = timeout;
    } else if (left > 0 && argv.isWord(index, "COUNT")) {
      index += 1;
      const count = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
      if (count === null) return NOT_AN_INTEGER;
      options.most = count <= 0 ? Infinity : Number(count);
    } else if (left > 0 && argv.isWord(index, "STREAMS")) {
      if (left % 2 !== 0) return unbalancedText(isGroup);
      options.keysFrom = index + 1;
      options.streams = left / 2;
    } else if (left > 1 && argv.isWord(index, "GROUP")) {
      if (!isGroup) return onlyInGroups("GROUP");
      options.group = index + 1;
      index += 2;
    } else if (left > 0 && hasRedis8Options(featureLevel) && argv.isWord(index, "CLAIM")) {
      if (!isGroup) return onlyInGroups("CLAIM");
      index += 1;
      const idleMs = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
      if (idleMs === null) return "ERR min-idle-time is not an integer or out of range";
      if (idleMs < 0) return "ERR min-idle-time must be a positive integer";
      options.claimIdleMs = Number(idleMs);
    } else if (left > 0 && hasRedis812(featureLevel) && isLimit(argv, index)) {
      const name = argv.latin1(index).toUpperCase();
      index += 1;
      const limit = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
      if (limit === null) return NOT_AN_INTEGER;
      if (limit <= 0) return `ERR ${name} must be a positive integer`;
      if (name === "MAXCOUNT") countMax = Number(limit);
      else bytesMax = Number(limit);
    } else if (argv.isWord(index, "NOACK")) {
      if (!isGroup) return onlyInGroups("NOACK");
      options.isAcknowledged = true;
    } else {
      return SYNTAX_ERROR;
    }
  }
  if (options.keysFrom === 0) return SYNTAX_ERROR;
  if (countMax < Infinity || bytesMax < Infinity) {
    if (options.most < Infinity && options.most > countMax)
      return "ERR MAXCOUNT must be greater than or equal to COUNT";
    options.most = Math.min(options.most, countMax, Math.ceil(bytesMax / ENTRY_BYTES_MIN));
    options.allowance = new ReadAllowance(countMax, bytesMax);
  }
  return isGroup && options.group === 0 ? "ERR Missing GROUP option for XREADGROUP" : options;
}

function isLimit(argv: Argv, index: number): boolean {
  return argv.isWord(index, "MAXCOUNT") || argv.isWord(index, "MAXSIZE");
}

function onlyInGroups(option: string): string {
  return `ERR The ${option} option is only supported by XREADGROUP. You called XREAD instead.`;
}
