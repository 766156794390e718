import type { LoadJob } from "./job.ts";

/** The placeholder for a key's number. */
const NUMBER = "{n}";
const NUMBER_DIGITS = 12;

/**
 * The bytes of one unit: `pipeline` commands, and a WAIT if the job has one.
 *
 *     *3 $3 SET $16 key:000000012345 $64 xxxx...   (pipeline times)
 *     *3 $4 WAIT $1 1 $5 10000                      (setWait, commandWait)
 *
 * A transaction wraps the commands in MULTI and EXEC.
 *
 * Only the twelve digits of each key change between units, and they are overwritten in place. That is safe because a
 * connection sends its next unit only after the last reply to the previous one.
 */
export class RequestUnit {
  readonly bytes: Buffer;
  readonly replyCount: number;
  readonly operations: number;
  /** The offsets of the digits in `bytes`, for each command. */
  readonly #digitOffsets: readonly (readonly number[])[];

  constructor(job: LoadJob) {
    const words = wordsOf(job);
    const templates = [encode(words), encode(job.alternate ?? words)];
    const waits = job.kind === "setWait" || job.kind === "commandWait";
    const wait = waits ? encode(["WAIT", "1", "10000"]) : "";
    const [begin, end] =
      job.transaction === true ? [encode(["MULTI"]), encode(["EXEC"])] : ["", ""];
    let text = begin;
    this.#digitOffsets = Array.from({ length: job.pipeline }, (_, index) => {
      const template = templates[index % 2];
      const offsets = offsetsOf(template).map((offset) => text.length + offset);
      text += template.replaceAll(NUMBER, "0".repeat(NUMBER_DIGITS));
      return offsets;
    });
    this.bytes = Buffer.from(text + end + wait, "latin1");
    this.replyCount = job.pipeline + (waits ? 1 : 0) + (job.transaction === true ? 2 : 0);
    this.operations = job.pipeline;
  }

  /** Gives command `index` of the unit another key. */
  setKey(index: number, key: number): void {
    for (const first of this.#digitOffsets[index]) {
      let rest = key;
      for (let at = first + NUMBER_DIGITS - 1; at >= first; at--) {
        this.bytes[at] = 0x30 + (rest % 10);
        rest = Math.floor(rest / 10);
      }
    }
  }
}

function wordsOf({ kind, command, valueBytes }: LoadJob): readonly string[] {
  if (command !== undefined) return command;
  return kind === "get"
    ? ["GET", `key:${NUMBER}`]
    : ["SET", `key:${NUMBER}`, "x".repeat(valueBytes)];
}

/** Encodes a command with `{n}` left in place, but with the lengths that apply after its substitution. */
export function encode(words: readonly string[]): string {
  const length = (word: string): number =>
    word.replaceAll(NUMBER, "0".repeat(NUMBER_DIGITS)).length;
  return `*${words.length}\r\n${words.map((word) => `$${length(word)}\r\n${word}\r\n`).join("")}`;
}

/** The offsets of the digits after substitution. */
function offsetsOf(template: string): number[] {
  const offsets: number[] = [];
  const longer = NUMBER_DIGITS - NUMBER.length;
  for (let at = template.indexOf(NUMBER); at !== -1; at = template.indexOf(NUMBER, at + 1)) {
    offsets.push(at + offsets.length * longer);
  }
  return offsets;
}
