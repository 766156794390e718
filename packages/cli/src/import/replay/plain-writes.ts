/** Rewrites replicated commands into the forms that FERRITE.IMPORT needs: absolute times, and one key where possible. */
import type { StreamCommand } from "./stream-reader.ts";

type Words = readonly Buffer[];

const [SET, UNLINK, RESTORE, PXAT, ABSTTL] = ["SET", "UNLINK", "RESTORE", "PXAT", "ABSTTL"].map(
  (word) => Buffer.from(word),
);
/** The commands whose third word is a duration, each with its unit in milliseconds and its absolute form. */
const DURATIONS: ReadonlyMap<string, readonly [unitMs: number, name: string]> = new Map([
  ["expire", [1000, "PEXPIREAT"]],
  ["pexpire", [1, "PEXPIREAT"]],
  ["hexpire", [1000, "HPEXPIREAT"]],
  ["hpexpire", [1, "HPEXPIREAT"]],
]);
/** No option has a longer name. */
const OPTION_BYTES_MAX = 8;

/**
 * Redis before 7 replicates durations, which count from `nowMs`. Commands that treat several keys independently are
 * split, because their keys may belong to different shards.
 */
export function plainWrites({ name, words }: StreamCommand, nowMs: number): readonly Words[] {
  const [first, key, third] = words;
  if (words.length < 3) return [words];
  const duration = DURATIONS.get(name);
  if (duration !== undefined) {
    return [words.with(0, Buffer.from(duration[1])).with(2, timeAfter(third, duration[0], nowMs))];
  }
  switch (name) {
    case "del":
    case "unlink":
      return words.slice(1).map((each) => [first, each]);
    case "mset":
    case "msetnx":
      return words.flatMap((each, at) =>
        at % 2 === 0 ? [] : [[SET, each, ...words.slice(at + 1, at + 2)]],
      );
    case "setex":
    case "psetex":
      return [
        [SET, key, ...words.slice(3), PXAT, timeAfter(third, name === "setex" ? 1000 : 1, nowMs)],
      ];
    case "set":
      return [withAbsoluteOption(words, 3, nowMs)];
    case "getex":
    case "hgetex":
    case "hsetex":
    case "increx":
      return [withAbsoluteOption(words, 2, nowMs)];
    case "msetex":
      return [withAbsoluteOption(words, 2 + 2 * Number(key.toString()), nowMs)];
    case "restore":
    case "restore-asking": {
      const isAbsolute = optionOf(third) === "0" || words.slice(4).map(optionOf).includes("absttl");
      const restore = words.with(0, RESTORE);
      return [isAbsolute ? restore : [...restore.with(2, timeAfter(third, 1, nowMs)), ABSTTL]];
    }
    default:
      return [words];
  }
}

export function unlinkOf(key: Buffer): Words {
  return [UNLINK, key];
}

/** The word in lower case, or its beginning if it is too long to be an option. */
export function optionOf(word: Buffer): string {
  return word.toString("latin1", 0, OPTION_BYTES_MAX + 1).toLowerCase();
}

function withAbsoluteOption(words: Words, from: number, nowMs: number): Words {
  for (let at = from; at + 1 < words.length; at++) {
    const option = optionOf(words[at]);
    if (option === "fields") break;
    // The options IFEQ, IFNE, IFDEQ and IFDNE are followed by a value.
    if (option.startsWith("if")) at++;
    if (option !== "ex" && option !== "px") continue;
    return words
      .with(at, PXAT)
      .with(at + 1, timeAfter(words[at + 1], option === "ex" ? 1000 : 1, nowMs));
  }
  return words;
}

/** An invalid duration is returned as it is, so that the cluster refuses the command. */
function timeAfter(duration: Buffer, unitMs: number, nowMs: number): Buffer {
  const text = duration.toString("latin1");
  if (!/^-?\d{1,19}$/.test(text)) return duration;
  return Buffer.from(String(BigInt(nowMs) + BigInt(text) * BigInt(unitMs)));
}
