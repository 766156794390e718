/**
 * Finds the cold values of the keys that a request or a log entry names, so that they can be read ahead together. The request
 * waits for any other value when it meets it. Below feature level 12, such a read blocks in apply.
 */
import { DROP_LOST } from "../commands/drop-lost.ts";
import { isImportCommand } from "../commands/import.ts";
import { EntryKind, type Entry } from "@ferrite/raft";
import { ValueType, type ColdPlace, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import { nameIn, usableDatabase, withDatabase } from "../commands/arguments/database.ts";
import type { KeyFlag, RunnableCommand } from "../commands/command.ts";
import { extractKeys, onlyKeyIndex } from "../commands/registry/key-extraction.ts";
import { LIST_QUEUE } from "../commands/wait-queues.ts";
import { Argv } from "../resp/argv.ts";
import { BatchKind, BatchReader } from "./batch.ts";
import { commandStart, databaseOfRecord, readCommandRecord } from "./command-record.ts";
import { InternalWrite, isInternalWrite } from "./internal-writes.ts";
import { compactedPlace, readSpillParameters } from "./spills.ts";
import { TransactionReader } from "./transaction-record.ts";
import type { Waiter, WaitingClients } from "./waiting-clients.ts";
import type { WriteLookup } from "./write-client.ts";
import { AWAITED_VALUES } from "../commands/views/cold-keys.ts";
import { isColdUnreadable } from "./errors.ts";

/** The limit on the values that are loaded for one request or entry. The first value may exceed it. */
export const NEEDED_BYTES_MAX: number = 64 * 1024 * 1024;

/** These commands use a key's type, length or expiry, although the flags of their keys suggest more. */
const WITHOUT_VALUES: ReadonlySet<string> = new Set(
  (
    "type exists touch strlen watch setnx msetnx persist ttl pttl expiretime pexpiretime expire pexpire " +
    "expireat pexpireat object|freq object|idletime memory|usage ferricstore.key_info keyinfo " +
    // This one must work although the value cannot be read.
    DROP_LOST
  ).split(" "),
);

/** From feature level 12, these leave a cold value where it is. */
const MOVING_STUBS: ReadonlySet<string> = new Set(["rename", "renamenx", "move"]);

/** Every node estimates the reads of a transaction, and the estimates of these groups count members. */
const COUNTED_GROUPS: ReadonlySet<string> = new Set(["sorted-set", "geo"]);
/** The limit on the blocked clients of one key whose other keys are loaded for a write to it. */
export const FORESEEN_WAITERS_MAX = 16;

const COMPARISONS = ["IFEQ", "IFNE", "IFDEQ", "IFDNE"];

function readsValue({ name }: RunnableCommand, argv: Argv, flags: readonly KeyFlag[]): boolean {
  // RESTORE keeps the old value until it has validated the new one. The others may compare it.
  if (name === "restore" || name === "delifeq" || name === "delex") return argv.count > 2;
  const optionsEnd = name === "set" ? argv.count : 0;
  for (let index = 3; index < optionsEnd; index++) {
    if (COMPARISONS.some((word) => argv.isWord(index, word))) return true;
  }
  return flags.includes("access") || !(flags.includes("OW") || flags.includes("RM"));
}

/** Visits the keys of the selected database that may have cold parts and whose values the command may read, with the index of their argument. */
export function forEachColdKey(
  keyspace: KeyspaceApi,
  command: RunnableCommand,
  argv: Argv,
  visit: (ref: EntryRef, index: number) => void,
): void {
  if (command.keySpecs.length === 0 || WITHOUT_VALUES.has(command.name)) return;
  const only = onlyKeyIndex(command);
  const onlyRef = only > 0 && only < argv.count ? coldRef(keyspace, argv, only) : 0;
  if (only > 0 && onlyRef === 0) return;
  for (const { index, flags } of extractKeys(command, argv) ?? []) {
    const ref = readsValue(command, argv, flags) ? onlyRef || coldRef(keyspace, argv, index) : 0;
    if (ref !== 0) visit(ref, index);
  }
}

/** The key at this index of the arguments if it may have cold parts, or 0. */
function coldRef(keyspace: KeyspaceApi, argv: Argv, index: number): EntryRef {
  const { cold } = keyspace;
  const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], 0);
  const mayBeCold =
    ref !== 0 && (cold.isCold(ref) || (cold.pages.count > 0 && cold.pages.areIn(ref)));
  return mayBeCold ? ref : 0;
}

/** Whether the command may read from disk in the selected database. All replicas agree on that. */
export function mayReadCold(keyspace: KeyspaceApi, command: RunnableCommand, argv: Argv): boolean {
  const { name, unnamedKeysOf } = command;
  if (name === "ft.dropindex" || name === DROP_LOST || unnamedKeysOf !== undefined) return true;
  let mayRead = false;
  forEachColdKey(keyspace, command, argv, () => (mayRead = true));
  return mayRead;
}

const batch = new BatchReader();
const transaction = new TransactionReader();
const recordArgv = new Argv();

interface NeedingState {
  readonly keyspace: KeyspaceApi;
  readonly timeMs: number;
  readonly waiting?: { readonly clients: WaitingClients };
}

export class NeededValues {
  readonly places: ColdPlace[] = [];
  /** After `addEntry`, the number of the record that needs each of `places`, counted from 1. */
  readonly records: number[] = [];
  /** Other values may be read as well: those that a script has not declared, or those beyond the limit. */
  isIncomplete = false;
  readonly #keyspace: KeyspaceApi;
  readonly #commands: WriteLookup;
  readonly #timeMs: number;
  readonly #waiters: WaitingClients | undefined;
  #bytes = 0;
  #record = 0;

  /** `timeMs` is that of the last applied entry. Keys that have expired by then are never read again. */
  constructor({ keyspace, timeMs, waiting }: NeedingState, commands: WriteLookup) {
    this.#waiters = waiting?.clients;
    this.#keyspace = keyspace;
    this.#commands = commands;
    this.#timeMs = timeMs;
  }

  add(ref: EntryRef): void {
    const expireAtMs = this.#keyspace.expireAtMs(ref);
    if (expireAtMs !== 0 && expireAtMs < this.#timeMs) return;
    for (const place of this.#keyspace.cold.firstPlaces(ref)) this.#addPlace(place);
  }

  addCommand(command: RunnableCommand, argv: Argv, database: number): void {
    const keyspace = this.#keyspace;
    const hasPatterns = (command.unnamedKeysOf?.(argv) ?? null) !== null;
    // After SWAPDB, the later commands of an entry find other values than they would now.
    const runsOthers = command.group === "scripting" || isImportCommand(command);
    if (runsOthers || command.name === "swapdb" || hasPatterns) this.isIncomplete = true;
    // A later command may read a value that was moved without being read.
    const moves = keyspace.cold.movesPages && MOVING_STUBS.has(command.name);
    withDatabase(keyspace, database, () =>
      forEachColdKey(keyspace, command, argv, (ref) => {
        if (moves) this.isIncomplete = true;
        else this.add(ref);
      }),
    );
  }

  /** Only the client's node runs the reads of a transaction, so others omit them. */
  addRecord(buffer: Buffer, start: number, end: number, withReads: boolean): void {
    if (!transaction.open(buffer, start, end)) {
      if (!readCommandRecord(buffer, commandStart(buffer, start, end), end, recordArgv)) return;
      const command = this.#commands.lookupWrite(recordArgv);
      if (command !== null) this.#addWrite(command, databaseOfRecord(buffer, start, end));
      return;
    }
    let { database } = transaction;
    while (transaction.nextCommand(recordArgv)) {
      const command = this.#commands.lookup(recordArgv);
      if (command?.name === "select") {
        const selected = usableDatabase(recordArgv, 1);
        if (typeof selected === "number") database = selected;
      } else if (command?.kind === "write") this.#addWrite(command, database);
      else if (command !== null && (withReads || COUNTED_GROUPS.has(command.group))) {
        this.addCommand(command, recordArgv, database);
      }
    }
  }

  addEntry({ kind, data }: Entry): void {
    if (kind !== EntryKind.Normal || !batch.open(data)) return;
    if (batch.kind === BatchKind.Commands) {
      for (this.#record = 1; batch.next(); this.#record++) {
        const { buffer, recordStart, recordEnd } = batch;
        if (isInternalWrite(buffer, recordStart, recordEnd)) this.#addClaim();
        else this.addRecord(buffer, recordStart, recordEnd, false);
      }
    } else if (batch.kind === BatchKind.Spill) {
      const parameters = readSpillParameters(batch);
      if (parameters?.compacts !== true) return;
      const keyspace = this.#keyspace;
      withDatabase(keyspace, batch.database, () => {
        for (this.#record = 2; batch.next(); this.#record++) {
          this.#addPlace(compactedPlace(keyspace, batch, parameters));
        }
      });
    }
  }

  /** Adds the write in `recordArgv`, and the blocked clients that it may serve, because BLMOVE reads its destination. */
  #addWrite(command: RunnableCommand, database: number): void {
    this.addCommand(command, recordArgv, database);
    if (!this.#waiters?.count) return;
    for (const { index } of extractKeys(command, recordArgv) ?? []) {
      const queues = this.#waiters.queuesOf(nameIn(database, recordArgv.latin1(index)));
      let place = queues?.get(LIST_QUEUE)?.first ?? null;
      for (let left = FORESEEN_WAITERS_MAX; left > 0 && place !== null; left--) {
        this.#addWaiter(place.waiter);
        place = place.next;
      }
    }
  }

  /** Adds the blocked client that the batch's current internal write claims data for, if it is such a write. */
  #addClaim(): void {
    const { buffer, recordStart, recordEnd } = batch;
    if (!readCommandRecord(buffer, recordStart + 1, recordEnd, recordArgv)) return;
    if (recordArgv.count < 2 || recordArgv.latin1(0) !== InternalWrite.ClaimForWaiter) return;
    const waiter = this.#waiters?.get(Number(recordArgv.latin1(1)));
    if (waiter !== undefined) this.#addWaiter(waiter);
  }

  #addWaiter(waiter: Waiter): void {
    // A client that waits for several keys has no destination, and checking them all could take long.
    if (waiter.place.count > 1) return;
    const argv = this.#waiters!.requests.argvOf(waiter);
    this.addCommand(this.#commands.lookupWrite(argv)!, argv, waiter.database);
  }

  #addPlace(place: ColdPlace | null): void {
    if (place === null) return;
    this.#bytes += place.lengthBytes;
    if (this.#bytes <= NEEDED_BYTES_MAX || this.places.length === 0) {
      this.places.push(place);
      this.records.push(this.#record);
    } else this.isIncomplete = true;
  }
}

// Finds the cold pages of all members that a command names. The command itself stops at the first page that it lacks, so one with
// a thousand names would wait a thousand times.

const FIRST_MEMBER = 2;

/** Members are found from the end, because options precede them. `last` is the number of arguments after the last one. */
interface MemberPositions {
  readonly step: number;
  readonly last: number;
}

function at(positions: MemberPositions, names: string): [string, MemberPositions][] {
  return names.split(" ").map((name) => [name, positions]);
}

const POSITIONS: ReadonlyMap<string, MemberPositions> = new Map([
  ...at({ step: 1, last: 0 }, "hmget hdel hgetdel hgetex hpersist httl hpttl"),
  ...at({ step: 1, last: 0 }, "hexpire hpexpire hexpireat hpexpireat hexpiretime hpexpiretime"),
  ...at({ step: 1, last: 0 }, "sadd srem smismember zrem zmscore geopos geohash"),
  ...at({ step: 2, last: 1 }, "hset hmset hsetex hsetnx hincrby hincrbyfloat"),
  ...at({ step: 2, last: 0 }, "zadd zincrby"),
  ...at({ step: 3, last: 0 }, "geoadd"),
]);

/** Looks the members up in the selected database, within an attempt. It changes nothing, and returns a page that is lacking. */
export function announceMembers(
  keyspace: KeyspaceApi,
  command: RunnableCommand,
  argv: Argv,
): ColdPlace | null {
  const positions = POSITIONS.get(command.name);
  if (positions === undefined || argv.count <= FIRST_MEMBER) return null;
  const ref = keyspace.find(argv.buffer, argv.starts[1], argv.ends[1], 0);
  if (ref === 0 || !keyspace.cold.pages.areIn(ref)) return null;
  let lacking: ColdPlace | null = null;
  const { last, step } = positions;
  for (let index = argv.count - 1 - last; index >= FIRST_MEMBER; index -= step) {
    try {
      lookUp(keyspace, ref, argv, index, command.kind === "write");
    } catch (error) {
      // A page that is lost matters only if the command reads it.
      if (!isColdUnreadable(error)) throw error;
      if (error === AWAITED_VALUES) lacking = keyspace.cold.segments.lastRead;
    }
  }
  return lacking;
}

function lookUp(
  keyspace: KeyspaceApi,
  ref: EntryRef,
  argv: Argv,
  index: number,
  writes: boolean,
): void {
  const { hashes, sets, sortedSets } = keyspace;
  const member = [argv.buffer, argv.starts[index], argv.ends[index]] as const;
  const type = keyspace.type(ref);
  if (type === ValueType.Hash) {
    hashes.open(ref, 0);
    hashes.find(...member);
  } else if (type === ValueType.Set) sets.open(ref, 0).has(...member);
  else if (type === ValueType.SortedSet) {
    const score = sortedSets.find(ref, ...member);
    // A write also changes the tree that is ordered by score.
    if (writes && !Number.isNaN(score)) sortedSets.rankOfFound(ref);
  }
}
