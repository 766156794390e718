/**
 * One log entry of the state machine: the writes that one node gathered from its clients, as raw RESP bytes.
 *
 *    0  u8   format (2)                     24  f64  incarnation of the origin's session
 *    1  u8   kind                           32  f64  sequence within the incarnation, from 1
 *    2  u16  database of the named keys     40  f64  time in Unix ms      } stamped by the leader,
 *    4  u32  number of records              48  u32  seed for random()    } zero before
 *    8  16B  origin: the node's UUID        52  u32  group id (0)
 *                                           56  f64  revision of the users
 *   64  records, each: u32 length, u32 user (0: the default user), bytes
 *
 * A record of kind "commands" is one command in RESP, from `*` to the last CRLF, or an internal write, which begins with a zero byte
 * (internal-writes.ts). A record of kind "expiry" or "eviction" is a key that the leader has chosen for removal. A "spill" batch names keys
 * whose values move to disk (spills.ts). A "user expiry" batch has no records.
 * The kinds "raise" (of the feature level) and "leader" hold internal writes that only a leader makes. The revision is the ACL
 * revision under which the origin checked every record. All numbers are little-endian. The bytes pass unchanged to the leader, the log, the
 * followers and apply.
 *
 * In a batch of commands, the leader stamps its memory ceiling into bytes 2 and 3, in units of 16 MiB; 0 means none. Versions without
 * budgets write 0 there and ignore the value.
 */
import { copyWords, DATABASES } from "@ferrite/storage";

export const BATCH_HEADER_BYTES = 64;
export const RECORD_HEADER_BYTES = 8;
const FORMAT = 2;
export const CEILING_UNIT_BYTES: number = 16 * 1024 * 1024;

/** The user ID of records that a node writes on its own behalf. No real user has it. */
export const NODE_ACTOR_ID = 0xffffffff;

export const BatchKind = {
  Commands: 1,
  Expiry: 2,
  UserExpiry: 3,
  Raise: 4,
  Leader: 5,
  Eviction: 6,
  Spill: 7,
} as const;
export type BatchKind = (typeof BatchKind)[keyof typeof BatchKind];

/** The node that made a batch, and the batch's position in that node's session. */
export interface BatchOrigin {
  /** UUID as 16 bytes. */
  readonly nodeBytes: Buffer;
  readonly incarnation: number;
  readonly sequence: number;
  /** The ACL revision when the batch was started. */
  readonly aclRevision: number;
}

/** The origin of entries that the leader makes itself, which belong to no session. */
export const NO_ORIGIN: BatchOrigin = {
  nodeBytes: Buffer.alloc(16),
  incarnation: 0,
  sequence: 0,
  aclRevision: 0,
};

/** Converts a UUID from its text form to 16 bytes. */
export function uuidBytes(uuid: string): Buffer {
  const bytes = Buffer.from(uuid.replaceAll("-", ""), "hex");
  if (bytes.length !== 16) throw new RangeError(`not a UUID: ${uuid}`);
  return bytes;
}

/** The text form of a UUID's 16 bytes, given as latin1. */
export function uuidText(latin1: string): string {
  const hex = Buffer.from(latin1, "latin1").toString("hex");
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}

/** Supplies the buffer of a batch whose first record brings it to at least `bytesMin` bytes. */
export interface BatchMemory {
  readonly bytesMin: number;
  take(length: number): Buffer;
}

/**
 * Gathers records in one reused buffer, from which `seal` copies them. A large first record goes straight into the buffer that
 * becomes the batch.
 */
export class BatchBuilder {
  readonly #kind: BatchKind;
  readonly #memory: BatchMemory | null;
  #reused: Buffer = Buffer.allocUnsafeSlow(BUILDER_START_BYTES);
  #buffer: Buffer = this.#reused;
  #reusedWords: DataView | null = null;
  #source: Uint8Array | null = null;
  #sourceWords: DataView | null = null;
  #length = BATCH_HEADER_BYTES;
  count = 0;

  constructor(kind: BatchKind, memory: BatchMemory | null = null) {
    this.#memory = memory;
    this.#kind = kind;
  }

  get sizeBytes(): number {
    return this.#length;
  }

  add(source: Uint8Array, start: number, end: number, userId: number): void {
    const length = end - start;
    const at = this.#length;
    const needed = at + RECORD_HEADER_BYTES + length;
    if (this.count === 0 && this.#memory !== null && needed >= this.#memory.bytesMin) {
      this.#buffer = this.#memory.take(needed);
    } else if (needed > this.#buffer.length) this.#grow(needed);
    const buffer = this.#buffer;
    const words = length <= SHORT_RECORD_BYTES_MAX ? this.#repeatedSource(source) : null;
    if (words === null || buffer !== this.#reused) {
      buffer.writeUInt32LE(length, at);
      buffer.writeUInt32LE(userId, at + 4);
      // Prefers `Buffer.copy`, because `Uint8Array.set` needs a temporary view.
      if (Buffer.isBuffer(source)) source.copy(buffer, at + RECORD_HEADER_BYTES, start, end);
      else buffer.set(source.subarray(start, end), at + RECORD_HEADER_BYTES);
    } else {
      const target = (this.#reusedWords ??= viewOf(buffer));
      target.setUint32(at, length, true);
      target.setUint32(at + 4, userId, true);
      copyWords(words, start, length, target, at + RECORD_HEADER_BYTES);
    }
    this.#length = needed;
    this.count++;
  }

  /** A view of `source` if the previous record came from it too, as the commands of a pipeline and of all plain sockets do. */
  #repeatedSource(source: Uint8Array): DataView | null {
    if (source === this.#source) return (this.#sourceWords ??= viewOf(source));
    this.#source = source;
    this.#sourceWords = null;
    return null;
  }

  /** Returns the finished batch and resets the builder. `database` holds the keys of an expiry or eviction batch. */
  seal(origin: BatchOrigin, database = 0): Buffer {
    const batch = this.#takeBytes();
    batch.fill(0, 0, BATCH_HEADER_BYTES);
    batch[0] = FORMAT;
    batch[1] = this.#kind;
    batch.writeUInt16LE(database, 2);
    batch.writeUInt32LE(this.count, 4);
    origin.nodeBytes.copy(batch, 8);
    batch.writeDoubleLE(origin.incarnation, 24);
    batch.writeDoubleLE(origin.sequence, 32);
    batch.writeDoubleLE(origin.aclRevision, 56);
    this.#length = BATCH_HEADER_BYTES;
    this.count = 0;
    this.#source = this.#sourceWords = null;
    return batch;
  }

  #takeBytes(): Buffer {
    const bytes = this.#buffer.subarray(0, this.#length);
    if (this.#buffer === this.#reused) {
      const copy = entryBytes(this.#length);
      bytes.copy(copy, BATCH_HEADER_BYTES, BATCH_HEADER_BYTES);
      return copy;
    }
    this.#buffer = this.#reused;
    return bytes;
  }

  #grow(needed: number): void {
    const grown =
      needed <= this.#reused.length
        ? this.#reused
        : Buffer.allocUnsafeSlow(Math.max(needed, this.#buffer.length * 2));
    if (grown.length <= BUILDER_KEEP_BYTES) this.#reused = grown;
    this.#reusedWords = null;
    this.#buffer.copy(grown, 0, 0, this.#length);
    this.#buffer = grown;
  }
}

const BUILDER_START_BYTES = 64 * 1024;
/** A buffer above this size was grown for one large command. It becomes the batch and is not reused. */
const BUILDER_KEEP_BYTES = 4 * 1024 * 1024;

/** Up to this length, a copy in words is cheaper than a call into Node.js. */
const SHORT_RECORD_BYTES_MAX = 128;

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Moves the batch to another session incarnation. Allowed only for a batch that has never been sent. */
export function renumber(
  batch: Buffer,
  origin: Pick<BatchOrigin, "incarnation" | "sequence">,
): void {
  batch.writeDoubleLE(origin.incarnation, 24);
  batch.writeDoubleLE(origin.sequence, 32);
}

/** Sets the leader's time and random seed. Allowed only before the batch is appended to a log. */
export function stamp(
  batch: Buffer,
  fixed: { readonly timeMs: number; readonly seed: number },
): void {
  batch.writeDoubleLE(fixed.timeMs, 40);
  batch.writeUInt32LE(fixed.seed >>> 0, 48);
}

/**
 * Sets the limit on the data plus one request's memory, which all nodes then enforce alike. Affects only batches of
 * commands.
 */
export function stampMemoryCeiling(batch: Buffer, bytes: number): void {
  if (batch[1] !== BatchKind.Commands) return;
  const units = Math.max(Math.floor(bytes / CEILING_UNIT_BYTES), 1);
  batch.writeUInt16LE(units > 0xffff ? 0 : units, 2);
}

export function isSpill(batch: Uint8Array): boolean {
  return batch[0] === FORMAT && batch[1] === BatchKind.Spill;
}

/** A copy of which only the first `count` records are read. */
export function withFirstRecords(batch: Uint8Array, count: number): Buffer {
  const copy = Buffer.from(batch);
  copy.writeUInt32LE(count, 4);
  return copy;
}

/** Reads a batch in place. One instance is reused by apply. */
export class BatchReader {
  buffer: Buffer = EMPTY;
  kind: BatchKind = BatchKind.Commands;
  /** The database of the keys in an expiry or eviction batch. */
  database = 0;
  /** Expiry and eviction batches carry no ceiling, so the clients that they unblock are served without one. */
  memoryCeilingBytes: number = Infinity;
  count = 0;
  originKey = "";
  incarnation = 0;
  sequence = 0;
  timeMs = 0;
  seed = 0;
  aclRevision = 0;
  /** Range of the current record, after `next()`. */
  recordStart = 0;
  recordEnd = 0;
  recordUserId = 0;
  #at = 0;
  #left = 0;

  /** Returns false if `data` is not a batch. */
  open(data: Uint8Array): boolean {
    const buffer = asBuffer(data);
    if (buffer.length < BATCH_HEADER_BYTES || buffer[0] !== FORMAT) return false;
    const kind = buffer[1];
    if (kind < BatchKind.Commands || kind > BatchKind.Spill) return false;
    this.buffer = buffer;
    this.kind = kind as BatchKind;
    const databaseOrCeiling = buffer.readUInt16LE(2);
    const isOfCommands = kind === BatchKind.Commands;
    this.database = isOfCommands ? 0 : databaseOrCeiling % DATABASES;
    this.memoryCeilingBytes =
      isOfCommands && databaseOrCeiling > 0 ? databaseOrCeiling * CEILING_UNIT_BYTES : Infinity;
    this.count = buffer.readUInt32LE(4);
    this.originKey = buffer.toString("latin1", 8, 24);
    this.incarnation = buffer.readDoubleLE(24);
    this.sequence = buffer.readDoubleLE(32);
    this.timeMs = buffer.readDoubleLE(40);
    this.seed = buffer.readUInt32LE(48);
    this.aclRevision = buffer.readDoubleLE(56);
    this.#at = BATCH_HEADER_BYTES;
    this.#left = this.count;
    return true;
  }

  /** Continues from the position of `other`. The header fields are not copied. */
  follow(other: BatchReader): void {
    this.buffer = other.buffer;
    this.recordStart = other.recordStart;
    this.recordEnd = other.recordEnd;
    this.#at = other.#at;
    this.#left = other.#left;
  }

  /** Moves to the next record; false at the end (or where the bytes end too early). */
  next(): boolean {
    if (this.#left === 0) return false;
    const at = this.#at;
    const { buffer } = this;
    if (at + RECORD_HEADER_BYTES > buffer.length) return false;
    const end = at + RECORD_HEADER_BYTES + uint32At(buffer, at);
    if (end > buffer.length) return false;
    this.recordStart = at + RECORD_HEADER_BYTES;
    this.recordEnd = end;
    this.recordUserId = uint32At(buffer, at + 4);
    this.#at = end;
    this.#left--;
    return true;
  }
}

/** `Buffer.readUInt32LE` without the validation of its argument, which costs more than the read. */
function uint32At(bytes: Uint8Array, at: number): number {
  return (bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)) >>> 0;
}

/**
 * Whether bytes from another node are a well-formed batch of commands, with all lengths in bounds and no trailing bytes. The leader checks
 * this before it appends, because every node must apply whatever is in the log.
 */
export function isWholeBatch(data: Uint8Array): boolean {
  const reader = new BatchReader();
  if (!reader.open(data) || reader.kind !== BatchKind.Commands) return false;
  if (!Number.isSafeInteger(reader.sequence) || reader.sequence < 1) return false;
  if (!Number.isSafeInteger(reader.incarnation) || reader.incarnation < 1) return false;
  if (!Number.isSafeInteger(reader.aclRevision) || reader.aclRevision < 0) return false;
  let records = 0;
  while (reader.next()) records++;
  return records === reader.count && records > 0 && reader.recordEnd === reader.buffer.length;
}

export function asBuffer(data: Uint8Array): Buffer {
  return Buffer.isBuffer(data) ? data : Buffer.from(data.buffer, data.byteOffset, data.length);
}

const EMPTY: Buffer = Buffer.alloc(0);

/**
 * Allocates the data of log entries. Small entries share a block, because a separate allocation costs more than copying the batch.
 *
 * Node's Buffer pool is not used, because any long-lived buffer from it would pin a whole block of entries. Entries themselves are freed in
 * allocation order.
 */
export const BLOCK_BYTES: number = 32 * 1024;
/** Longer data gets memory of its own. */
export const CUT_BYTES_MAX = 4096;

let block: ArrayBuffer = new ArrayBuffer(BLOCK_BYTES);
let usedBytes = 0;

/** The caller must fill the returned buffer. */
export function entryBytes(length: number): Buffer {
  if (length > CUT_BYTES_MAX) return Buffer.allocUnsafeSlow(length);
  if (usedBytes + length > BLOCK_BYTES) {
    block = new ArrayBuffer(BLOCK_BYTES);
    usedBytes = 0;
  }
  usedBytes += length;
  return Buffer.from(block, usedBytes - length, length);
}
