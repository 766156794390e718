/**
 * EXEC and all queued commands as one batch record. Clients cannot send such a record, because it does not begin like a command.
 *
 *    0  u8   1                                         16  f64  count of key changes up to which the watched keys
 *    1  u8   database in which it begins                        were unchanged (change-stamps.ts)
 *            (bit 7: the node was out of memory)
 *    2  u16  version mark, below feature level 12 (replay/older-redis.ts)
 *    4  u32  number of commands                        24  u32  bytes of the commands
 *    8  f64  revision of the users under which         28  u32  number of watched keys
 *            all commands were allowed
 *   32  the commands in RESP, then the watched keys, each: u32 length, u8 flags, bytes. Bit 0 of the flags says whether the key
 *       existed, and the upper four bits are its database. The renames mark of command-record.ts may follow
 *
 * Numbers are little-endian. Commands other than writes are included, and only the client's node runs them, at their position.
 */
import { DATABASES } from "@ferrite/storage";
import { Argv } from "../resp/argv.ts";
import { readCommand, renamesEnd, renamesIn } from "./command-record.ts";

const TRANSACTION_MARK = 1;
const WITHOUT_MEMORY = 0x80;
const COMMAND_BYTES_AT = 24;
/** The size of the shortest command: `*1`, `$1` and a one-byte name, each followed by CRLF. */
const COMMAND_BYTES_MIN = 11;
export const TRANSACTION_HEADER_BYTES = 32;
export const WATCHED_KEY_HEADER_BYTES = 5;

export interface TransactionFacts {
  readonly database: number;
  readonly commands: number;
  readonly commandBytes: number;
  readonly aclRevision: number;
  readonly changes: number;
  readonly watchedKeys: number;
}

/** Writes the first 32 bytes. */
export function writeTransactionHeader(buffer: Buffer, facts: TransactionFacts): void {
  buffer.writeUInt32LE(TRANSACTION_MARK | (facts.database << 8), 0);
  buffer.writeUInt32LE(facts.commands, 4);
  buffer.writeDoubleLE(facts.aclRevision, 8);
  buffer.writeDoubleLE(facts.changes, 16);
  buffer.writeUInt32LE(facts.commandBytes, COMMAND_BYTES_AT);
  buffer.writeUInt32LE(facts.watchedKeys, 28);
}

/** Its scripts may then delete, but not store. */
export function stampWithoutMemory(record: Buffer): void {
  record[1] |= WITHOUT_MEMORY;
}

/** Writes a watched key at `at`; returns where the next one begins. */
export function writeWatchedKey(
  buffer: Buffer,
  at: number,
  watched: { readonly key: Buffer; readonly wasThere: boolean; readonly database: number },
): number {
  const { key, wasThere, database } = watched;
  buffer.writeUInt32LE(key.length, at);
  buffer[at + 4] = Number(wasThere) | (database << 4);
  return at + WATCHED_KEY_HEADER_BYTES + key.copy(buffer, at + WATCHED_KEY_HEADER_BYTES);
}

/** Checks only the leading mark. */
export function isTransaction(buffer: Uint8Array, start: number, end: number): boolean {
  return start < end && buffer[start] === TRANSACTION_MARK;
}

/** Returns a copy of the transaction in which each command is replaced by the result of `rename`, unless that is null. */
export function renameInTransaction(record: Buffer, rename: (argv: Argv) => Buffer | null): Buffer {
  const argv = new Argv();
  const header = Buffer.from(record.subarray(0, TRANSACTION_HEADER_BYTES));
  const commandsEnd = TRANSACTION_HEADER_BYTES + header.readUInt32LE(COMMAND_BYTES_AT);
  const commands: Buffer[] = [];
  for (let at = TRANSACTION_HEADER_BYTES, end = at; at < commandsEnd; at = end) {
    end = readCommand(record, at, commandsEnd, argv);
    if (end < 0) throw new RangeError("this is no transaction");
    commands.push(rename(argv) ?? record.subarray(at, end));
  }
  const bytes = commands.reduce((sum, { length }) => sum + length, 0);
  header.writeUInt32LE(bytes, COMMAND_BYTES_AT);
  return Buffer.concat([header, ...commands, record.subarray(commandsEnd)]);
}

/** Reads a record in place: the watched keys first, then the commands. One instance is reused. */
export class TransactionReader {
  count = 0;
  database = 0;
  versionMark = 0;
  aclRevision = 0;
  changes = 0;
  renames = "";
  lacksMemory = false;
  /** Range of the current watched key, after `nextWatched`. */
  keyStart = 0;
  keyEnd = 0;
  keyWasThere = false;
  keyDatabase = 0;
  #buffer: Buffer = EMPTY;
  #at = 0;
  #commandsEnd = 0;
  #watchedAt = 0;
  #watchedLeft = 0;
  #end = 0;

  /** Returns false if the bytes are not a well-formed transaction. */
  open(buffer: Buffer, start: number, end: number): boolean {
    if (end - start < TRANSACTION_HEADER_BYTES || !isTransaction(buffer, start, end)) return false;
    this.#buffer = buffer;
    this.database = buffer[start + 1] % DATABASES;
    this.lacksMemory = (buffer[start + 1] & WITHOUT_MEMORY) !== 0;
    this.versionMark = buffer.readUInt16LE(start + 2);
    this.count = buffer.readUInt32LE(start + 4);
    this.aclRevision = buffer.readDoubleLE(start + 8);
    this.changes = buffer.readDoubleLE(start + 16);
    this.#at = start + TRANSACTION_HEADER_BYTES;
    this.#commandsEnd = this.#at + buffer.readUInt32LE(start + COMMAND_BYTES_AT);
    this.#watchedAt = this.#commandsEnd;
    this.#watchedLeft = buffer.readUInt32LE(start + 28);
    this.#end = end;
    return this.#isWhole();
  }

  /** Checked before any command runs, so that no length points outside the record and no count makes apply loop without bound. */
  #isWhole(): boolean {
    const commandBytes = this.#commandsEnd - this.#at;
    if (this.#commandsEnd > this.#end || this.count * COMMAND_BYTES_MIN > commandBytes)
      return false;
    let at = this.#watchedAt;
    for (let left = this.#watchedLeft; left > 0; left--) {
      if (at + WATCHED_KEY_HEADER_BYTES > this.#end) return false;
      at += WATCHED_KEY_HEADER_BYTES + this.#buffer.readUInt32LE(at);
    }
    if (renamesEnd(this.#buffer, at, this.#end) !== this.#end) return false;
    this.renames = renamesIn(this.#buffer, at, this.#end);
    return true;
  }

  /** Moves to the next watched key. Returns false after the last. */
  nextWatched(): boolean {
    const at = this.#watchedAt;
    if (this.#watchedLeft === 0 || at + WATCHED_KEY_HEADER_BYTES > this.#end) return false;
    this.keyWasThere = (this.#buffer[at + 4] & 1) !== 0;
    this.keyDatabase = this.#buffer[at + 4] >>> 4;
    this.keyStart = at + WATCHED_KEY_HEADER_BYTES;
    this.keyEnd = this.keyStart + this.#buffer.readUInt32LE(at);
    this.#watchedAt = this.keyEnd;
    this.#watchedLeft--;
    return true;
  }

  /** Puts the arguments of the next command into `argv`. Returns false after the last. */
  nextCommand(argv: Argv): boolean {
    if (this.#at >= this.#commandsEnd) return false;
    const end = readCommand(this.#buffer, this.#at, this.#commandsEnd, argv);
    if (end < 0) return false;
    this.#at = end;
    return true;
  }
}

const EMPTY: Buffer = Buffer.alloc(0);

// A write by an in-process client that runs only if certain keys are unchanged. It is logged as one transaction record, but needs neither
// WATCH and MULTI nor the permission to use them (engine/state-machine/DESIGN.md, "Transactions"). If the condition fails, the reply is
// that of an aborted EXEC.

export interface WriteCondition {
  readonly keys: readonly Buffer[];
  /** Whether the keys existed. The same must hold when the write is applied. */
  readonly wasThere: boolean;
  /** This node's count of key changes when it read the keys. They must not have changed since. */
  readonly changes: number;
  /** Requests, in RESP, that run before the write. */
  readonly before: readonly Buffer[];
}

/** The conditions of one client's writes, by key. */
export interface WriteConditions {
  get(key: string): WriteCondition | undefined;
}

/** `aclRevision` is the ACL revision under which the write was authorized. */
export function conditionalWrite(
  request: Buffer,
  { keys, wasThere, changes, before }: WriteCondition,
  aclRevision: number,
): Buffer {
  const requests = [...before, request];
  const commandBytes = requests.reduce((sum, { length }) => sum + length, 0);
  const keyBytes = keys.reduce((sum, { length }) => sum + WATCHED_KEY_HEADER_BYTES + length, 0);
  const sizeBytes = TRANSACTION_HEADER_BYTES + commandBytes + keyBytes;
  const record = Buffer.allocUnsafe(sizeBytes);
  const counts = { commands: requests.length, commandBytes, watchedKeys: keys.length };
  writeTransactionHeader(record, { database: 0, aclRevision, changes, ...counts });
  let at = TRANSACTION_HEADER_BYTES;
  for (const each of requests) at += each.copy(record, at);
  for (const key of keys) at = writeWatchedKey(record, at, { key, wasThere, database: 0 });
  return record;
}
