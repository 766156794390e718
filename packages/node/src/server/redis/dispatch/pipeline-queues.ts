/** The two queues of a connection's pipeline: its writes in flight, and the commands that wait behind them. */
import type {
  RunnableCommand,
  GrowthToLength,
  KeyContext,
  WriteCommand,
} from "../../../engine/commands/command.ts";
import { PASSING_WRITE_BYTES } from "../client/client-turns.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import { TAKEN } from "./outcomes.ts";
import type { CommandCounts, QueuedWork } from "../../monitoring/statistics.ts";
import type { UserAccount } from "../../monitoring/user-accounts.ts";
import { ValueType } from "@ferrite/storage";
import { extractKeys } from "../../../engine/commands/registry/key-extraction.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { SilentReply } from "../../../engine/resp/reply.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { basicCost } from "../../../engine/commands/costs.ts";

/** Any larger write may be slow, because it can hold tens of thousands of members. */
const SHORT_WRITE_BYTES_MAX = 128 * 1024;

interface Growth {
  readonly bytes: number;
  /** Whether the write copies keys, which may include the data of earlier writes in flight. */
  readonly isCopy: boolean;
}

const UNHEARD = new SilentReply();
const NONE: Growth = { bytes: 0, isCopy: false };
const ANY: Growth = { bytes: Infinity, isCopy: false };

/**
 * Estimates the memory that a write adds beyond its request's size. `maxmemory` is checked against the applied state before a write is
 * submitted, so this estimate counts towards the connection's limit of bytes in flight.
 * Estimates from this node's current keys.
 */
export function growthOf(command: WriteCommand, argv: Argv, client: ClientStream): Growth {
  const { grows } = command;
  if (grows === undefined) return NONE;
  if (grows === "anyhow") return ANY;
  if (grows === "asScriptsBefore") {
    return { bytes: client.scriptGrowth.expectedBytes, isCopy: false };
  }
  let growth = NONE;
  const run = (context: KeyContext): void => {
    growth = grows === "byCopies" ? growthByCopies(context, command) : growthOfKey(context, grows);
  };
  client.host.writePath.runRead({ cost: basicCost, run }, argv, UNHEARD, client);
  return growth;
}

/** Estimates the growth of the key in argument 1. */
function growthOfKey(context: KeyContext, grows: "whenNew" | GrowthToLength): Growth {
  const { argv, keyspace } = context;
  const ref = find(context, 1);
  if (grows === "whenNew") return ref === 0 ? ANY : NONE;
  const isString = ref !== 0 && keyspace.type(ref) === ValueType.String;
  const bytes = grows.lengthOf(argv) - (isString ? keyspace.valueLength(ref) : 0);
  return bytes > 0 ? { bytes, isCopy: false } : NONE;
}

function growthByCopies(context: KeyContext, command: WriteCommand): Growth {
  const { argv, keyspace } = context;
  const keys = extractKeys(command, argv) ?? [];
  const sources = keys.filter(({ flags }) => flags.includes("RO"));
  // There is no destination key, as without a STORE option.
  if (sources.length === keys.length) return NONE;
  const refs = sources.map(({ index }) => find(context, index)).filter((ref) => ref !== 0);
  return { bytes: refs.reduce((sum, ref) => sum + keyspace.entryBytes(ref), 0), isCopy: true };
}

/** Does not update the key's access clock. */
function find({ argv, keyspace, nowMs }: KeyContext, index: number): number {
  return keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
}

/**
 * One connection's writes in flight, oldest first. They complete in submission order, so a sequence number identifies the write that a
 * deferred command follows.
 */
export class WritesInFlight {
  /** Writes ever submitted. */
  added = 0;
  /** Writes ever answered. */
  answered = 0;
  /** Bytes submitted since nothing was in flight: an upper bound of those in flight. */
  bytes = 0;
  /** The part of `bytes` that is copied from other keys. */
  #copiedBytes = 0;
  /** The commands, for the statistics. `#head` indexes the oldest. */
  #commands: RunnableCommand[] = [];
  /** Parallel to `#commands`. Bit 0 says whether the write is timed, and the higher bits hold the letter case of EXEC. */
  #facts: number[] = [];
  #head = 0;
  /** The index after the newest write. Truncating the arrays instead would free their memory and reallocate on each write. */
  #tail = 0;
  readonly #queuedWork: QueuedWork;
  /** This connection's part of the queued work. Each completed write removes an equal share. */
  #workMicroseconds = 0;
  /** Likewise its part of `UserAccount.queuedMicroseconds`. The user cannot change while writes are in flight. */
  #account: UserAccount | null = null;
  #userMicroseconds = 0;

  constructor(queuedWork: QueuedWork) {
    this.#queuedWork = queuedWork;
  }

  get hasRoomForWork(): boolean {
    return this.#queuedWork.hasRoom(this.#workMicroseconds);
  }

  /** Counts the expected apply time of the latest write for the node, and for its user if that is limited. */
  expectWork(
    { host, account, lastInteractionAtMs }: ClientStream,
    command: RunnableCommand,
    counts: CommandCounts,
    sizeBytes: number,
  ): void {
    const isShort =
      sizeBytes <= SHORT_WRITE_BYTES_MAX && (counts.isBrief || command.flags.includes("fast"));
    const microseconds = counts.recentWork.expectedMicroseconds(isShort);
    // This lets followers apply a slow write concurrently with the leader. It costs a message to each node, so frequent commands skip it.
    if (!isShort && !counts.cameAt(lastInteractionAtMs)) host.writePath.expectLongWrite();
    // The write may have completed already.
    if (this.count === 0) return;
    this.#addWork(microseconds);
    if (account?.isLimited !== true) return;
    const ownMicroseconds = Math.max(microseconds, isShort ? 0 : account.slowWriteMicroseconds);
    this.#account = account;
    this.#userMicroseconds += ownMicroseconds;
    account.queue(ownMicroseconds);
  }

  #addWork(microseconds: number): void {
    this.#workMicroseconds += microseconds;
    this.#queuedWork.microseconds += microseconds;
  }

  get count(): number {
    return this.added - this.answered;
  }

  /** `spelling` is the letter case of EXEC. */
  add(command: RunnableCommand, sizeBytes: number, isTimed = false, spelling = 0): void {
    this.added++;
    this.bytes += sizeBytes;
    this.#commands[this.#tail] = command;
    this.#facts[this.#tail++] = (spelling << 1) | (isTimed ? 1 : 0);
  }

  /** Adds the expected growth of the next write. A copy may also duplicate everything that earlier writes add. */
  expect(bytes: number, isCopy: boolean): void {
    const added = isCopy ? bytes + this.bytes - this.#copiedBytes : bytes;
    this.bytes += added;
    if (isCopy) this.#copiedBytes += added;
  }

  /** Returns TAKEN if another write may be in flight, and otherwise the count to wait for (outcomes.ts). */
  roomFor(sizeBytes: number, { limits, writePath }: ConnectionHost): number {
    if (this.count === 0) return TAKEN;
    const { writesInFlightMax, writeBytesInFlightMax } = limits;
    if (this.count >= writesInFlightMax) return writesInFlightMax >> 1;
    const bytesMax = Math.min(writeBytesInFlightMax, writePath.shareBytes());
    if (this.bytes + sizeBytes > bytesMax) return 0;
    return this.bytes < PASSING_WRITE_BYTES || this.hasRoomForWork ? TAKEN : this.count >> 1;
  }

  /** Removes the newest write, whose submission was rejected. */
  takeBack(sizeBytes: number): void {
    this.added--;
    this.bytes -= sizeBytes;
    this.#tail--;
  }

  get isOldestTimed(): boolean {
    return this.#head < this.#tail && (this.#facts[this.#head] & 1) === 1;
  }

  get oldestSpelling(): number {
    return this.#head < this.#tail ? this.#facts[this.#head] >> 1 : 0;
  }

  get oldest(): RunnableCommand | undefined {
    return this.#head < this.#tail ? this.#commands[this.#head] : undefined;
  }

  /** Removes and returns the oldest write. */
  end(): RunnableCommand {
    const command = this.oldest;
    if (command === undefined) throw new Error("invariant: an answer without a write");
    this.#addWork(-Math.round(this.#workMicroseconds / this.count));
    if (this.#userMicroseconds > 0) {
      const microseconds = Math.round(this.#userMicroseconds / this.count);
      this.#userMicroseconds -= microseconds;
      this.#account!.queue(-microseconds);
    }
    this.answered++;
    this.#head++;
    if (this.#head === this.#tail) {
      if (this.#commands.length > KEPT_MAX) {
        this.#commands = [];
        this.#facts = [];
      }
      this.#head = 0;
      this.#tail = 0;
      this.bytes = 0;
      this.#copiedBytes = 0;
    } else if (this.#head >= COMPACT_AT && this.#head * 2 >= this.#tail) {
      this.#commands.splice(0, this.#head);
      this.#facts.splice(0, this.#head);
      this.#tail -= this.#head;
      this.#head = 0;
    }
    return command;
  }
}

const COMPACT_AT = 1024;
/** The most array slots that a connection keeps while it has no writes. */
const KEPT_MAX = 32;

/**
 * Commands that wait for earlier writes of their connection. Each is stored as its bytes and the sequence number of the write that it
 * follows. A reply that only has to keep its position is stored as text.
 *
 *   pipeline     SET a   GET a   SET b   GET b         (writes 1 and 2 are on their way at once)
 *   queue                [1|GET a]       [2|GET b]
 */
export const Deferred = {
  /** A request that runs after the preceding write. */
  Command: 0,
  /** The text of an error reply or, for `Simple`, of a simple string. */
  Error: 1,
  Simple: 2,
  /** A null array reply. */
  Nothing: 3,
  /** A transaction that changes nothing. */
  Transaction: 4,
  /** A read or a transaction that is linearizable only because it runs at the log position of the write before it. */
  ConfirmedRead: 5,
  ConfirmedTransaction: 6,
} as const;
export type DeferredKind = (typeof Deferred)[keyof typeof Deferred];
const KIND_BITS = 3;

export class DeferredQueue {
  #bytes: Buffer = EMPTY;
  #used = 0;
  /**
   * Four numbers per command: the preceding write, start, end, and the kind, with the letter case of EXEC in its higher
   * bits.
   */
  #records: number[] = [];
  #head = 0;

  get length(): number {
    return (this.#records.length - this.#head) / RECORD_FIELDS;
  }

  /** Includes the bytes of commands that have run since the queue was last empty. */
  get usedBytes(): number {
    return this.#used;
  }

  /** The bytes of all commands; ranges are valid until the next push or until the queue is empty. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  /** Number of the write that the oldest command follows. Only when `length` > 0. */
  get headAfterWrite(): number {
    return this.#records[this.#head];
  }

  get headStart(): number {
    return this.#records[this.#head + 1];
  }

  get headEnd(): number {
    return this.#records[this.#head + 2];
  }

  get headKind(): DeferredKind {
    return (this.#records[this.#head + 3] & ((1 << KIND_BITS) - 1)) as DeferredKind;
  }

  /** For a transaction: the letter case in which EXEC was sent. */
  get headSpelling(): number {
    return this.#records[this.#head + 3] >> KIND_BITS;
  }

  /** Queues a ready reply. */
  pushText(afterWrite: number, text: string, kind: DeferredKind): void {
    const bytes = Buffer.from(text, "latin1");
    this.push(afterWrite, bytes, { start: 0, end: bytes.length }, kind);
  }

  /** Removes the oldest. Its bytes stay readable until the next push. */
  shift(): void {
    this.#head += RECORD_FIELDS;
    if (this.#head === this.#records.length) {
      this.#records = this.#head > RECORDS_KEPT_MAX ? [] : this.#records;
      this.#records.length = 0;
      this.#head = 0;
      this.#used = 0;
      if (this.#bytes.length > BYTES_KEPT_MAX) this.#bytes = EMPTY;
    } else if (this.#head >= RECORDS_KEPT_MAX && this.#head * 2 >= this.#records.length) {
      this.#records.splice(0, this.#head);
      this.#head = 0;
    }
  }

  clear(): void {
    this.#records = [];
    this.#head = 0;
    this.#used = 0;
    this.#bytes = EMPTY;
  }

  /** Copies `buffer[start, end)` to the end of the queue. */
  push(
    afterWrite: number,
    buffer: Buffer,
    range: { start: number; end: number },
    kind: DeferredKind,
    spelling = 0,
  ): void {
    const length = range.end - range.start;
    const start = this.#used;
    if (start + length > this.#bytes.length) this.#grow(start + length);
    buffer.copy(this.#bytes, start, range.start, range.end);
    this.#used = start + length;
    this.#records.push(afterWrite, start, start + length, kind | (spelling << KIND_BITS));
  }

  #grow(needed: number): void {
    const next = Buffer.allocUnsafe(Math.max(needed, this.#bytes.length * 2, BYTES_MIN));
    this.#bytes.copy(next, 0, 0, this.#used);
    this.#bytes = next;
  }
}

const EMPTY: Buffer = Buffer.alloc(0);
const RECORD_FIELDS = 4;
const BYTES_MIN = 512;
/** Memory kept by an empty queue, so that a steady pipeline does not allocate. */
const BYTES_KEPT_MAX = 4 * 1024;
const RECORDS_KEPT_MAX = 1024;
