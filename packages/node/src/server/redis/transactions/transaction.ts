/**
 * What one client has begun with MULTI, and what it watches. Requests are queued in the form in which EXEC hands them to the log, so that
 * they are copied once (engine/state-machine/transaction-record.ts).
 */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { TransactionView } from "../../../engine/commands/views/transaction-view.ts";
import {
  TRANSACTION_HEADER_BYTES,
  WATCHED_KEY_HEADER_BYTES,
  writeTransactionHeader,
  writeWatchedKey,
} from "../../../engine/state-machine/transaction-record.ts";
import type { Watch, WatchedKeys } from "./watched-keys.ts";

export interface TransactionLimits {
  /** Queued requests and watched keys of one client. */
  readonly transactionBytesMax: number;
  /** Keys that one client watches. */
  readonly watchedKeysMax: number;
}

export class Transaction implements TransactionView {
  isOpen = false;
  /** Something could not be queued: EXEC will run nothing. */
  isFailed = false;
  /** What is among the queued commands, as who queues them says. */
  hasWrites = false;
  /** One of the writes may change something: it is no script that says that it does not. */
  changesKeys = false;
  hasReads = false;
  needsMemory = false;
  changesConnection = false;
  /** A command that has to be in the audit trail; else a script, which may give one. */
  forTrail: RunnableCommand | null = null;
  /** Nothing is queued that may take long. */
  isBrief = true;
  readonly #watchedKeys: WatchedKeys;
  readonly #limits: TransactionLimits;
  readonly #watch: Watch = { keys: [], isOvertaken: false };
  #watchedBytes = 0;
  #bytes: Buffer = EMPTY;
  #used = TRANSACTION_HEADER_BYTES;
  #count = 0;
  /** Of the users under which all of it was allowed; -1: under several. */
  #aclRevision = 0;

  constructor(watchedKeys: WatchedKeys, limits: TransactionLimits) {
    this.#watchedKeys = watchedKeys;
    this.#limits = limits;
  }

  get queuedCommands(): number {
    return this.isOpen ? this.#count : -1;
  }

  get queuedBytes(): number {
    return this.#used - TRANSACTION_HEADER_BYTES + this.#watchedBytes;
  }

  get watchedKeyCount(): number {
    return this.#watch.keys.length;
  }

  get isWatching(): boolean {
    return this.#watch.keys.length > 0;
  }

  get isOvertaken(): boolean {
    return this.#watch.isOvertaken;
  }

  /** Whether a watched key is there no more, or again, because of the time alone. */
  hasExpired(): boolean {
    return this.isWatching && this.#watchedKeys.hasExpired(this.#watch);
  }

  begin(): void {
    this.isOpen = true;
  }

  /** Queues the request `buffer[start, end)`; false when it does not fit. */
  add(buffer: Buffer, start: number, end: number, aclRevision: number): boolean {
    const length = end - start;
    if (this.queuedBytes + length > this.#limits.transactionBytesMax) return false;
    if (this.#count === 0) this.#aclRevision = aclRevision;
    else if (this.#aclRevision !== aclRevision) this.#aclRevision = -1;
    this.#reserve(length);
    buffer.copy(this.#bytes, this.#used, start, end);
    this.#used += length;
    this.#count++;
    return true;
  }

  /**
   * The record of all of it, up to the length that is returned; `bytes` has it until the next change. `changes`: how many changes
   * of keys this node has applied. `database`: in which it begins.
   */
  write(changes: number, database: number): number {
    const { keys } = this.#watch;
    this.#reserve(this.#watchedBytes);
    const buffer = this.#bytes;
    writeTransactionHeader(buffer, {
      database,
      commands: this.#count,
      commandBytes: this.#used - TRANSACTION_HEADER_BYTES,
      aclRevision: this.#aclRevision,
      changes,
      watchedKeys: keys.length,
    });
    let at = this.#used;
    for (const watched of keys) at = writeWatchedKey(buffer, at, watched);
    return at;
  }

  get bytes(): Buffer {
    return this.#bytes;
  }

  watch(key: Uint8Array, database: number): string | null {
    if (this.#watch.isOvertaken) return null;
    const { transactionBytesMax, watchedKeysMax } = this.#limits;
    const bytes = key.length + WATCHED_KEY_HEADER_BYTES;
    if (this.#watch.keys.length >= watchedKeysMax) {
      return `ERR a client can watch ${watchedKeysMax} keys at once`;
    }
    if (this.queuedBytes + bytes > transactionBytesMax) return TOO_LARGE(transactionBytesMax);
    this.#watchedKeys.add(this.#watch, Buffer.from(key), database);
    this.#watchedBytes += bytes;
    return null;
  }

  unwatch(): void {
    if (this.isWatching) this.#watchedKeys.remove(this.#watch);
    this.#watch.isOvertaken = false;
    this.#watchedBytes = 0;
  }

  discard(): void {
    this.unwatch();
    this.isOpen = false;
    this.isFailed = false;
    this.hasWrites = false;
    this.changesKeys = false;
    this.hasReads = false;
    this.needsMemory = false;
    this.changesConnection = false;
    this.forTrail = null;
    this.isBrief = true;
    this.#used = TRANSACTION_HEADER_BYTES;
    this.#count = 0;
    if (this.#bytes.length > BYTES_KEPT_MAX) this.#bytes = EMPTY;
  }

  #reserve(length: number): void {
    const needed = this.#used + length;
    if (needed <= this.#bytes.length) return;
    const grown = Buffer.allocUnsafeSlow(Math.max(needed, this.#bytes.length * 2, BYTES_MIN));
    this.#bytes.copy(grown, 0, 0, this.#used);
    this.#bytes = grown;
  }
}

/** The error of who queues or watches more than is kept for one client. */
export const TOO_LARGE = (bytesMax: number): string =>
  `ERR a transaction can have ${bytesMax} bytes, watched keys included`;

const EMPTY: Buffer = Buffer.alloc(0);
const BYTES_MIN = 512;
/** Memory kept for the next transaction, so that a steady client does not allocate. */
const BYTES_KEPT_MAX = 4 * 1024;
