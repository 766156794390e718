/** Splits a replication stream or an append-only file into commands and transactions. */
import { RdbError } from "../../rdb/byte-source.ts";

const LINE_FEED = 0x0a;
const ANNOTATION = 0x23;
const STAR = 0x2a;
const DOLLAR = 0x24;
const LINE_BYTES_MAX = 1024;
/** The limits for one command. Redis 7 accepts this many arguments, of 512 MiB each by default. */
const WORDS_MAX: number = 2 ** 31 - 1;
const WORD_BYTES_MAX: number = 1024 * 1024 * 1024;
/** The longest name that is decoded. */
const NAME_BYTES_MAX = 256;

export interface StreamCommand {
  /** In lower case. */
  readonly name: string;
  readonly words: readonly Buffer[];
  readonly database: number;
  /** Another Ferrite has run it, and it has the same result here, although its group is not replayed from other sources. */
  readonly isRepeatable?: boolean;
}

/** A single command, or the commands between MULTI and EXEC. */
export interface Unit {
  readonly commands: readonly StreamCommand[];
  /** The offset after its last byte. */
  readonly offset: number;
}

export class StreamReader {
  /** The offset after the last complete unit, SELECT or annotation. */
  offset: number;
  /** The database that the stream has selected. */
  database = 0;
  /** The bytes that have arrived and are not parsed, which begin at `#pendingOffset`. */
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  #pendingOffset: number;
  /** The length of the word that is being read, or -1 between words. */
  #wordBytes = -1;
  #wordsLeft = 0;
  #words: Buffer[] = [];
  #transaction: StreamCommand[] | null = null;

  constructor(offset: number) {
    this.offset = offset;
    this.#pendingOffset = offset;
  }

  /** The number of bytes of an unfinished command or transaction. */
  get unfinishedBytes(): number {
    return this.#pendingOffset + this.#pendingBytes - this.offset;
  }

  /** Returns the units that `piece` completes. @throws RdbError if the bytes are not commands */
  read(piece: Buffer): Unit[] {
    this.#pending.push(piece);
    this.#pendingBytes += piece.length;
    // A long word is joined only once.
    if (this.#pendingBytes < this.#wordBytes + 2) return [];
    const bytes = this.#pending.length === 1 ? piece : Buffer.concat(this.#pending);
    const units: Unit[] = [];
    let at = 0;
    for (let next = 0; next >= 0; next = this.#step(bytes, at, units)) at = next;
    this.#pending = at === bytes.length ? [] : [bytes.subarray(at)];
    this.#pendingBytes = bytes.length - at;
    this.#pendingOffset += at;
    return units;
  }

  /** Reads one line or word. Returns the position after it, or -1 if it is incomplete. */
  #step(bytes: Buffer, at: number, units: Unit[]): number {
    if (this.#wordBytes < 0) return this.#readLine(bytes, at);
    const end = at + this.#wordBytes + 2;
    if (end > bytes.length) return -1;
    if (bytes[end - 1] !== LINE_FEED) throw this.#corrupt(end - 1);
    this.#words.push(bytes.subarray(at, end - 2));
    this.#wordBytes = -1;
    if (--this.#wordsLeft === 0) this.#takeCommand(end, units);
    return end;
  }

  #readLine(bytes: Buffer, at: number): number {
    if (at === bytes.length) return -1;
    const isFirst = this.#wordsLeft === 0;
    const isAnnotation = isFirst && bytes[at] === ANNOTATION;
    if (!isAnnotation && bytes[at] !== (isFirst ? STAR : DOLLAR)) throw this.#corrupt(at);
    let end = at;
    while (end < bytes.length && bytes[end] !== LINE_FEED) {
      if (++end - at > LINE_BYTES_MAX) throw this.#corrupt(at);
    }
    if (end === bytes.length) return -1;
    if (isAnnotation) {
      if (this.#transaction === null) this.offset = this.#pendingOffset + end + 1;
      return end + 1;
    }
    let count = end - at > 2 ? 0 : NaN;
    for (let digit = at + 1; digit < end - 1; digit++) {
      count = bytes[digit] >= 0x30 && bytes[digit] <= 0x39 ? count * 10 + bytes[digit] - 0x30 : NaN;
    }
    if (isFirst && count > 0 && count <= WORDS_MAX) this.#wordsLeft = count;
    else if (!isFirst && count <= WORD_BYTES_MAX) this.#wordBytes = count;
    else throw this.#corrupt(at);
    return end + 1;
  }

  #takeCommand(end: number, units: Unit[]): void {
    const words = this.#words;
    this.#words = [];
    const offset = this.#pendingOffset + end;
    const name = words[0].toString("latin1", 0, NAME_BYTES_MAX).toLowerCase();
    if (name === "select") {
      this.database = Number(words.at(1)?.toString("latin1"));
      if (!(Number.isInteger(this.database) && this.database >= 0)) throw this.#corrupt(end);
    } else if (name === "multi") this.#transaction ??= [];
    else if (name === "exec") {
      units.push({ commands: this.#transaction ?? [], offset });
      this.#transaction = null;
    } else {
      const command = { name, words, database: this.database };
      if (this.#transaction === null) units.push({ commands: [command], offset });
      else this.#transaction.push(command);
    }
    if (this.#transaction === null) this.offset = offset;
  }

  #corrupt(at: number): RdbError {
    return new RdbError(this.#pendingOffset + at, "expected a command in the Redis protocol");
  }
}
