/**
 * Parses the commands that are about to run, so that the keyspace's `KeyPrefetcher` can fetch their keys together. It keeps their
 * arguments and the hash of their first key, so that neither is computed twice. A wrong guess of a key only costs time.
 */
import type { KeyPrefetcher } from "@ferrite/storage";
import { Argv } from "../resp/argv.ts";
import { Decoder, type DecoderLimits } from "../resp/decoder.ts";
import { BatchReader } from "./batch.ts";
import { commandStart, readCommand } from "./command-record.ts";
import { isTransaction, TRANSACTION_HEADER_BYTES } from "./transaction-record.ts";

type Prefetcher = Pick<KeyPrefetcher, "isOfUse" | "isFull" | "add" | "fetch"> & {
  readonly current: Pick<KeyPrefetcher["current"], "set" | "forget">;
};

/** Only this many bytes of a command are parsed ahead. A longer command is parsed again when it runs. */
const COMMAND_BYTES_MAX = 2048;
const COMMANDS_MAX = 16;
/** The first key of EVALSHA follows the script and the number of keys. */
const SCRIPT_KEY = 3;
/**
 * `clear` drops references to a larger buffer, so that it can be freed. The shared read buffer of all sockets has this
 * size.
 */
const HELD_BYTES_MAX = 64 * 1024;
const STAR = 0x2a;
const NO_BYTES = Buffer.alloc(0);

export class ParsedCommand {
  readonly argv: Argv = new Argv();
  /** Its range in the buffer. */
  start = 0;
  end = 0;
  /** The range and hash of its first key. `keyStart` is -1 without one. */
  keyStart = -1;
  keyEnd = 0;
  hash = 0;
}

export class Lookahead {
  readonly #commands: readonly ParsedCommand[] = Array.from(
    { length: COMMANDS_MAX },
    () => new ParsedCommand(),
  );
  readonly #decoder = new Decoder();
  readonly #records = new BatchReader();
  #prefetcher: Prefetcher | null = null;
  #count = 0;
  #next = 0;
  #holdsMemory = false;

  /**
   * Parses the first requests of `buffer[from, to)`, which come from an authenticated client. Returns where the parsed
   * ones end, or `to` if the rest cannot be parsed ahead.
   */
  readRequests(
    prefetcher: Prefetcher,
    buffer: Buffer,
    from: number,
    to: number,
    limits: Readonly<DecoderLimits>,
  ): number {
    if (!this.#begin(prefetcher)) return to;
    this.#holdsMemory ||= buffer.length > HELD_BYTES_MAX;
    const decoder = this.#decoder;
    decoder.limits = limits;
    let at = from;
    while (at < to && this.#count < COMMANDS_MAX && !prefetcher.isFull) {
      const command = this.#commands[this.#count];
      const last = Math.min(to, at + COMMAND_BYTES_MAX);
      const end = buffer[at] === STAR ? decoder.decode(buffer, at, last, command.argv) : -1;
      if (end < 0) {
        // The client's own decoder deals with whatever is inline, long, incomplete or malformed.
        decoder.reset();
        at = to;
      } else {
        addKeys(prefetcher, command);
        this.#keep(command, at, end);
        at = end;
      }
    }
    prefetcher.fetch();
    return at;
  }

  /** Parses the reader's current record and the next ones. Returns how many it has covered. */
  readRecords(prefetcher: Prefetcher, reader: BatchReader): number {
    if (reader.count === 1 || !this.#begin(prefetcher)) return reader.count;
    // A short entry may be a view of a large buffer, which the parsed arguments would keep alive.
    this.#holdsMemory = true;
    const records = this.#records;
    records.follow(reader);
    let covered = 0;
    do {
      const { buffer, recordStart, recordEnd } = records;
      const command = this.#commands[this.#count];
      if (isTransaction(buffer, recordStart, recordEnd)) {
        let at = recordStart + TRANSACTION_HEADER_BYTES;
        for (let left = COMMANDS_MAX; left > 0 && at > 0 && !prefetcher.isFull; left--) {
          at = readAhead(prefetcher, buffer, at, recordEnd, command);
        }
      } else {
        const start = commandStart(buffer, recordStart, recordEnd);
        if (readAhead(prefetcher, buffer, start, recordEnd, command) === recordEnd) {
          this.#keep(command, start, recordEnd);
        }
      }
    } while (++covered < COMMANDS_MAX && !prefetcher.isFull && records.next());
    prefetcher.fetch();
    return covered;
  }

  /** The command that begins at `start`, if it is the next one that was parsed. The caller runs it now. */
  take(start: number): ParsedCommand | null {
    if (this.#next === this.#count) return null;
    const command = this.#commands[this.#next];
    if (command.start !== start) return null;
    this.#next++;
    const { argv, keyStart, keyEnd, hash } = command;
    this.#prefetcher!.current.set(argv.buffer, keyStart, keyEnd, hash);
    return command;
  }

  /** Must be called before the parsed bytes can change. */
  clear(): void {
    if (this.#prefetcher === null) return;
    this.#prefetcher.current.forget();
    this.#prefetcher = null;
    this.#count = 0;
    this.#next = 0;
    if (!this.#holdsMemory) return;
    this.#holdsMemory = false;
    for (const { argv } of this.#commands) argv.reset(NO_BYTES);
  }

  #begin(prefetcher: Prefetcher): boolean {
    this.#count = 0;
    this.#next = 0;
    if (!prefetcher.isOfUse) return false;
    this.#prefetcher = prefetcher;
    return true;
  }

  #keep(command: ParsedCommand, start: number, end: number): void {
    command.start = start;
    command.end = end;
    this.#count++;
  }
}

/**
 * Adds the command's keys to the prefetcher. Returns where the command ends, or -1 if it is malformed or too long to
 * parse ahead.
 */
function readAhead(
  prefetcher: Prefetcher,
  buffer: Buffer,
  start: number,
  end: number,
  command: ParsedCommand,
): number {
  const last = Math.min(end, start + COMMAND_BYTES_MAX);
  const commandEnd = readCommand(buffer, start, last, command.argv);
  addKeys(prefetcher, command);
  return commandEnd;
}

/** Nearly all commands have a key as their first argument. Asking the command table would cost as much as the prefetch saves. */
function addKeys(prefetcher: Prefetcher, command: ParsedCommand): void {
  const { argv } = command;
  const { buffer, count, starts, ends } = argv;
  command.keyStart = -1;
  if (count < 2) return;
  const first = count > SCRIPT_KEY && argv.isWord(0, "EVALSHA") ? SCRIPT_KEY : 1;
  command.hash = prefetcher.add(buffer, starts[first], ends[first]);
  if (command.hash >= 0) command.keyStart = starts[first];
  command.keyEnd = ends[first];
  if (count <= 3 || !argv.isWord(0, "MSET")) return;
  for (let at = 3; at < count; at += 2) prefetcher.add(buffer, starts[at], ends[at]);
}
