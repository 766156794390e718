/** The permitted differences from redis-server, each with its reason (see README.md). Any other is a defect. */
import {
  isDescription,
  withoutOwnWords,
} from "../../packages/node/test/engine/commands/own-words.ts";
import type { ReplyNode } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { printReply, readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { isSameButTimes } from "./stream-times.ts";

/** The latest expiry that Ferrite stores exactly, in Unix ms. Redis accepts 63 bits. */
const LAST_MOMENT_MS = Number.MAX_SAFE_INTEGER;
const LAST_MOMENT_REASON = "expiries are stored up to the year 287396";
/** Maximum time between the two servers' runs of a request. */
const CLOCK_TOLERANCE_MS = 5000;
const IDLE_TOLERANCE_SECONDS = CLOCK_TOLERANCE_MS / 1000;
const SAME_DOUBLE = "two texts of 16 or 17 digits can be the same double";
const LAST_CURSOR = "$1\r\n0\r\n";

/**
 * Returns the reason why the difference is permitted, or null. `words` is the request, and `earlier` are the preceding
 * ones.
 */
export function explainDifference(
  words: readonly string[],
  redis: Buffer,
  ferrite: Buffer,
  earlier: readonly (readonly string[])[] = [],
): string | null {
  if (/^(z|geo)/i.test(words[0]) && withShortestNumbers(redis) === withShortestNumbers(ferrite))
    return SAME_DOUBLE;
  const command = words[0].toUpperCase();
  const theirs = readReply(redis)!.node;
  const ours = readReply(ferrite)!.node;
  switch (command) {
    case "KEYS":
    case "SCAN":
      return sameElements(theirs, ours) ? "the order of keys has no meaning" : null;
    case "HGETALL":
    case "HKEYS":
    case "HVALS":
    case "HSCAN":
    case "SMEMBERS":
    case "SINTER":
    case "SUNION":
    case "SDIFF":
    case "SPOP":
      return sameElements(theirs, ours) ? "large collections have no order" : null;
    case "SSCAN":
      return sameElements(theirs, ours)
        ? "large collections have no order"
        : explainStep(theirs, ours);
    case "HRANDFIELD":
    case "SRANDMEMBER":
      return explainRandom(words, theirs, ours);
    case "ZRANDMEMBER":
      return itemCount(theirs) === itemCount(ours) ? "the chosen elements are random" : null;
    case "ZRANGE":
      if (!isSameButZeros(theirs, ours, false)) return explainDistances(theirs, ours);
      return "0 and -0 are one score";
    case "ZSCAN":
      return sameElements(readReply(withoutSignOfZero(redis))!.node, ours)
        ? "large collections have no order"
        : null;
    case "MEMORY":
      if (numberOf(theirs) > 0 && numberOf(ours) > 0)
        return "values have a different memory layout";
      return numberOf(theirs) > 0 && isNull(ours) && wasSetToExpired(words[2], earlier)
        ? "Redis reports the size of an expired key until it removes the key"
        : null;
    case "SORT":
    case "SORT_RO":
      return explainSort(words, theirs, ours);
    case "COMMAND":
      return isDescription(words) && withoutOwnWords(redis).equals(withoutOwnWords(ferrite))
        ? "summaries and histories are in Ferrite's own words"
        : null;
    case "GET":
      return explainHyperLogLog(theirs, ours);
    case "OBJECT":
      return explainObject(words[1].toUpperCase(), theirs, ours);
    case "XADD":
      return explainLastOfTime(theirs, ours);
    case "XPENDING":
    case "XINFO":
      return isSameButTimes(theirs, ours, CLOCK_TOLERANCE_MS)
        ? "the two were asked at different moments"
        : null;
    case "TTL":
    case "EXPIRETIME":
      return explainTime(theirs, ours, 1000);
    case "PTTL":
    case "PEXPIRETIME":
      return explainTime(theirs, ours, 1);
    case "HTTL":
    case "HEXPIRETIME":
      return explainTimes(theirs, ours, 1000);
    case "HPTTL":
    case "HPEXPIRETIME":
      return explainTimes(theirs, ours, 1);
    case "EXPIRE":
    case "PEXPIRE":
    case "EXPIREAT":
    case "PEXPIREAT":
      return explainCondition(words);
    default:
      return command.startsWith("Z") && isSameButZeros(theirs, ours, turnsSigns(words))
        ? "0 and -0 are one score"
        : null;
  }
}

function withShortestNumbers(reply: Buffer): string {
  return reply
    .toString("latin1")
    .replaceAll(/(?:\$\d+\r\n|,)(-?\d+\.\d+(?:e[+-]\d+)?)(?=\r\n)/g, (whole, text: string) =>
      text.length > 15 ? String(Number(text)) : whole,
    );
}

/** Redis returned part of a set that Ferrite stores packed and returns in full. */
function explainStep(theirs: ReplyNode, ours: ReplyNode): string | null {
  if (theirs.kind !== "aggregate" || ours.kind !== "aggregate") return null;
  const [[theirCursor, part], [ourCursor, all]] = [theirs.items ?? [], ours.items ?? []];
  if (part?.kind !== "aggregate" || all?.kind !== "aggregate") return null;
  if (printReply(theirCursor) === LAST_CURSOR || printReply(ourCursor) !== LAST_CURSOR) return null;
  const members = new Set(all.items?.map(printReply));
  return part.items?.every((member) => members.has(printReply(member))) === true
    ? "COUNT is a hint: a small set is returned at once"
    : null;
}

/** Whether the last request that named this key set an expiry in the past. */
function wasSetToExpired(key: string, earlier: readonly (readonly string[])[]): boolean {
  const last = earlier.findLast((words) => words.includes(key, 1));
  if (last === undefined || !/^set$/i.test(last[0]) || last[1] !== key) return false;
  const option = last.findLastIndex((word, at) => at > 2 && /^[ep]xat$/i.test(word));
  if (option < 0) return false;
  return Number(last[option + 1]) * (/^e/i.test(last[option]) ? 1000 : 1) < Date.now();
}

function isNull(node: ReplyNode): boolean {
  return /^(\$-1|_)\r\n$/.test(printReply(node));
}

/** Stored geo distances use sines, which the C library rounds differently in one case in a thousand. */
function explainDistances(theirs: ReplyNode, ours: ReplyNode): string | null {
  const isSame = coarseText(theirs) === coarseText(ours);
  return isSame ? "a distance may have another last digit" : null;
}

function coarseText(node: ReplyNode): string {
  if (node.kind === "aggregate") return `[${node.items?.map(coarseText).join()}]`;
  const isFraction = node.text !== null && /^\d+\.\d+(e[+-]\d+)?$/.test(node.text);
  return isFraction ? Number(node.text).toPrecision(13) : JSON.stringify(node.text);
}

/** The length of an array reply. A bulk string counts as 1, and an error or nil as NaN. */
function itemCount(node: ReplyNode): number {
  if (node.kind === "aggregate") return node.items?.length ?? 0;
  return node.kind === "bulk" && node.text !== null ? 1 : NaN;
}

/**
 * Compares element by element, because a member may also be named "-0". With `allowsEitherSign`, Ferrite may also have -0 where Redis has
 * 0.
 */
function isSameButZeros(theirs: ReplyNode, ours: ReplyNode, allowsEitherSign: boolean): boolean {
  if (theirs.kind === "aggregate" && ours.kind === "aggregate") {
    if (theirs.type !== ours.type || theirs.items?.length !== ours.items?.length) return false;
    return (theirs.items ?? []).every((item, at) =>
      isSameButZeros(item, ours.items![at], allowsEitherSign),
    );
  }
  const [redis, ferrite] = [theirs, ours].map((node) => Buffer.from(printReply(node), "latin1"));
  if (redis.equals(ferrite) || withoutSignOfZero(redis).equals(ferrite)) return true;
  return allowsEitherSign && withoutSignOfZero(ferrite).equals(redis);
}

/** A negative weight turns Redis's stored -0 into 0, and Ferrite's 0 into -0. */
function turnsSigns(words: readonly string[]): boolean {
  const weights = words.findIndex((word) => /^weights$/i.test(word));
  const isCombining = /^z(union|inter)$/i.test(words[0]) && weights > 0;
  return isCombining && words.slice(weights).some((word) => word.startsWith("-"));
}

/** Large sorted sets of Redis keep the sign of a zero, small ones do not. */
function withoutSignOfZero(redis: Buffer): Buffer {
  const text = redis.toString("latin1");
  const unsigned = text.replaceAll("$2\r\n-0\r\n", "$1\r\n0\r\n").replaceAll(",-0\r\n", ",0\r\n");
  return Buffer.from(unsigned, "latin1");
}

/** Offsets of the cached estimate in a HyperLogLog. */
const ESTIMATE_START = 8;
const ESTIMATE_END = 16;

/** Permits values that differ only in the estimate that PFCOUNT cached in Redis. */
function explainHyperLogLog(theirs: ReplyNode, ours: ReplyNode): string | null {
  if (theirs.kind !== "bulk" || ours.kind !== "bulk") return null;
  if (!ours.text?.startsWith("HYLL")) return null;
  const withoutEstimate = ({ text }: { readonly text: string | null }): string =>
    `${text?.slice(0, ESTIMATE_START)}${text?.slice(ESTIMATE_END)}`;
  return withoutEstimate(theirs) === withoutEstimate(ours)
    ? "PFCOUNT changes nothing, and so keeps no estimate"
    : null;
}

/** GT and LT may compare two expiries that Ferrite has both clamped to `LAST_MOMENT_MS`. */
function explainCondition(words: readonly string[]): string | null {
  const isSeconds = !words[0].toUpperCase().startsWith("P");
  const timeMs = Number(words[2]) * (isSeconds ? 1000 : 1);
  const isConditional = words.slice(3).some((word) => /^(gt|lt)$/i.test(word));
  return isConditional && timeMs > LAST_MOMENT_MS ? LAST_MOMENT_REASON : null;
}

/** For `<ms>-*` after the highest sequence number, Redis's error text depends on state left by an earlier call. */
function explainLastOfTime(theirs: ReplyNode, ours: ReplyNode): string | null {
  const isTooLarge = printReply(theirs) === "-ERR Elements are too large to be stored\r\n";
  const isTooLow = printReply(ours).startsWith("-ERR The ID specified in XADD is equal or smaller");
  return isTooLarge && isTooLow ? "the id is the reason, not the size" : null;
}

function sameElements(theirs: ReplyNode, ours: ReplyNode): boolean {
  return sortedText(theirs) === sortedText(ours);
}

function sortedText(node: ReplyNode): string {
  if (node.kind !== "aggregate" || node.items === null) return printReply(node);
  return `${node.type}[${node.items.map(sortedText).toSorted().join("")}]`;
}

/** The order is unspecified for a set with a constant BY pattern, and for equal or missing sort keys. */
function explainSort(words: readonly string[], theirs: ReplyNode, ours: ReplyNode): string | null {
  const by = words.findIndex((word) => /^by$/i.test(word));
  if (by < 0 || theirs.kind !== "aggregate" || ours.kind !== "aggregate") return null;
  if (!words[by + 1]?.includes("*") && words[1] === "set") {
    return theirs.items?.length === ours.items?.length ? "a set has no order" : null;
  }
  const isText = words.some((word) => /^alpha$/i.test(word));
  return isText && sameElements(theirs, ours) ? "equal texts have no order" : null;
}

/** Permits any single random element, or all elements in any order. */
function explainRandom(
  words: readonly string[],
  theirs: ReplyNode,
  ours: ReplyNode,
): string | null {
  const isAlike = words.length === 2 ? theirs.kind === ours.kind : sameElements(theirs, ours);
  return isAlike ? "the chosen elements are random" : null;
}

function isNamed(node: ReplyNode): boolean {
  return node.kind === "bulk" && node.text !== null;
}

function explainObject(subcommand: string, theirs: ReplyNode, ours: ReplyNode): string | null {
  if (subcommand === "ENCODING") {
    return isNamed(theirs) && isNamed(ours) ? "the names of encodings need not match" : null;
  }
  if (subcommand === "IDLETIME") {
    const isClose = Math.abs(numberOf(ours) - numberOf(theirs)) <= IDLE_TOLERANCE_SECONDS;
    return isClose ? "the two were asked at different moments" : null;
  }
  return null;
}

/** Compares the expiry times of several hash fields. */
function explainTimes(theirs: ReplyNode, ours: ReplyNode, unitMs: number): string | null {
  if (theirs.kind !== "aggregate" || ours.kind !== "aggregate") return null;
  const [expected, actual] = [theirs.items ?? [], ours.items ?? []];
  if (expected.length !== actual.length) return null;
  const isAlike = expected.every(
    (time, index) =>
      numberOf(time) === numberOf(actual[index]) ||
      explainTime(time, actual[index], unitMs) !== null,
  );
  return isAlike ? "the two were asked at different moments" : null;
}

function explainTime(theirs: ReplyNode, ours: ReplyNode, unitMs: number): string | null {
  // Negative replies mean a missing key or no expiry, and must match exactly.
  if (numberOf(theirs) < 0 || numberOf(ours) < 0) return null;
  const difference = Math.abs(numberOf(theirs) - numberOf(ours)) * unitMs;
  if (difference <= CLOCK_TOLERANCE_MS) return "the two were asked at different moments";
  const lastMoment = LAST_MOMENT_MS / unitMs;
  // A TTL counts from now, so a clamped one is slightly below the limit.
  const isClamped = numberOf(ours) > lastMoment * 0.99 && numberOf(theirs) > numberOf(ours);
  return isClamped ? LAST_MOMENT_REASON : null;
}

function numberOf(node: ReplyNode): number {
  return node.kind === "line" && node.type === ":" ? Number(node.text) : NaN;
}
