/** The most recent slow commands (SLOWLOG). */
import type { Argv } from "../../engine/resp/argv.ts";

/** A command that took at least `slowlog-log-slower-than`. */
export interface SlowCommand {
  readonly id: number;
  /** The Unix time at which the command finished. */
  readonly atSeconds: number;
  readonly microseconds: number;
  /** The arguments, truncated as in Redis and with secrets redacted. */
  readonly words: readonly Buffer[];
  readonly address: string;
  readonly clientName: string;
}

/** Requests are truncated at the same limits as in Redis. */
const WORDS_MAX = 32;
const WORD_BYTES_MAX = 128;

export class SlowLog {
  readonly #lengthMax: () => number;
  /** Oldest first. */
  #commands: SlowCommand[] = [];
  #nextId = 0;

  constructor(lengthMax: () => number) {
    this.#lengthMax = lengthMax;
  }

  get length(): number {
    return this.#commands.length;
  }

  /** The number of entries ever added. */
  get total(): number {
    return this.#nextId;
  }

  add(command: Omit<SlowCommand, "id">): void {
    this.#commands.push({ id: this.#nextId++, ...command });
    const surplus = this.#commands.length - this.#lengthMax();
    if (surplus > 0) this.#commands.splice(0, surplus);
  }

  /** Returns the last `count` entries, newest first. */
  newest(count: number): readonly SlowCommand[] {
    return count === 0 ? [] : this.#commands.slice(-count).toReversed();
  }

  reset(): void {
    this.#commands = [];
  }
}

/** Copies the part of a request that the log keeps. `hidden` returns the replacement for a secret argument, or null. */
export function keptWords(argv: Argv, hidden: (index: number) => string | null): Buffer[] {
  const isCut = argv.count > WORDS_MAX;
  const count = isCut ? WORDS_MAX - 1 : argv.count;
  const words: Buffer[] = [];
  for (let index = 0; index < count; index++) {
    const text = hidden(index);
    words.push(text === null ? keptWord(argv.bytes(index)) : Buffer.from(text));
  }
  if (isCut) words.push(Buffer.from(`... (${argv.count - count} more arguments)`));
  return words;
}

function keptWord(bytes: Buffer): Buffer {
  if (bytes.length <= WORD_BYTES_MAX) return Buffer.from(bytes);
  const rest = Buffer.from(`... (${bytes.length - WORD_BYTES_MAX} more bytes)`);
  return Buffer.concat([bytes.subarray(0, WORD_BYTES_MAX), rest]);
}
