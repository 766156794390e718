/** The context of write commands in apply. Time and randomness come from the log entry, so they are equal on every node. */
import type { User } from "@ferrite/acl";
import type { KeyspaceApi, Restorable } from "@ferrite/storage";
import type { LookupCounters, WriteContext } from "../commands/command.ts";
import type { Computations } from "../commands/computations.ts";
import type { KeyEvent } from "../commands/key-event.ts";
import type { WaitQueues } from "../commands/wait-queues.ts";
import type { ScriptOutlet, ScriptsView } from "../commands/views/scripts-view.ts";
import { NO_VERSION_MARK, olderRedisOf, type OlderRedis } from "../replay/older-redis.ts";
import { Argv } from "../resp/argv.ts";
import type { Reply } from "../resp/reply.ts";
import {
  databaseMarkEnd,
  databaseOfRecord,
  hasNoMarks,
  isWithoutMemory,
  renamesEnd,
  renamesIn,
  versionMarkAt,
  versionMarkEnd,
  AUDIENCE_HEADER_BYTES,
  audienceEnd,
  SUBSCRIBED_CHANNEL_BYTES,
} from "./command-record.ts";
import type { ChangeFeed } from "./feed/change-feed.ts";
import type { KeyChanges } from "./key-changes.ts";
import { MICROSECONDS_PER_MS, type RequestTimes } from "./request-times.ts";
import type { WriteClient } from "./write-client.ts";
import type { Budget } from "./budget/budget.ts";
import type { SearchIndexes } from "../commands/search-indexes.ts";
import type { UnnamedKeysView } from "../commands/views/unnamed-keys-view.ts";
import type { SlotOwnership } from "../shards/shard-state.ts";
import { hasBudget, hasRequestTimes } from "../replay/level-rules.ts";
import type { AudienceView, Publication } from "../commands/views/pubsub-view.ts";

/** The mulberry32 generator. The leader chooses the seed for each batch. */
class EntryRandom {
  state = 0;

  seed(seed: number): void {
    this.state = seed >>> 0;
  }

  next(): number {
    this.state = (this.state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(this.state ^ (this.state >>> 15), this.state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296;
  }
}

export class ApplyContext implements WriteContext, Restorable {
  readonly argv: Argv = new Argv();
  readonly keyspace: KeyspaceApi;
  readonly entryRandom: EntryRandom = new EntryRandom();
  readonly changes: KeyChanges;
  readonly scripts: ScriptsView;
  readonly computations: Computations;
  readonly searchIndexes: SearchIndexes;
  readonly slots: SlotOwnership;
  readonly requestTimes: RequestTimes;
  readonly #budget: Budget;
  readonly #members: { readonly level: number };
  /**
   * False while the fields that `takeMarks` sets have their defaults. Marks are optional prefixes of a record, such as
   * its database.
   */
  #hasMarks = true;
  reply: Reply;
  nowMs = 0;
  line: WaitQueues | undefined = undefined;
  unnamedKeys: UnnamedKeysView | undefined = undefined;
  userId = 0;
  /** The database in which the current record runs. */
  database = 0;
  /** The offset of the command, after the record's marks. */
  commandStart = 0;
  versionMark: number = NO_VERSION_MARK;
  lacksMemory = false;
  importedAtMs: number | undefined = undefined;
  renames = "";
  readonly audience: Audience = new Audience(this.argv);
  /** The client that waits for the reply. Undefined on all nodes but the client's own. */
  client: WriteClient | undefined = undefined;
  #replyMark = 0;
  #randomState = 0;

  constructor(
    keyspace: KeyspaceApi,
    reply: Reply,
    parts: Pick<
      ApplyContext,
      "changes" | "scripts" | "computations" | "searchIndexes" | "requestTimes"
    > & {
      readonly budget: Budget;
      readonly shards: SlotOwnership;
      readonly members: { readonly level: number };
    },
  ) {
    this.#budget = parts.budget;
    this.#members = parts.members;
    this.keyspace = keyspace;
    this.reply = reply;
    this.changes = parts.changes;
    this.scripts = parts.scripts;
    this.computations = parts.computations;
    this.searchIndexes = parts.searchIndexes;
    this.slots = parts.shards;
    this.requestTimes = parts.requestTimes;
  }

  capture(): (willRunAgain: boolean) => void {
    this.#replyMark = this.reply.mark?.() ?? 0;
    this.#randomState = this.entryRandom.state;
    return this.#restore;
  }

  /** A stopped request has used its time and random numbers on every node. Only this node repeats one. */
  readonly #restore = (willRunAgain: boolean): void => {
    this.reply.truncate?.(this.#replyMark);
    if (!willRunAgain) return;
    this.entryRandom.state = this.#randomState;
    this.requestTimes.current = 0;
  };

  get featureLevel(): number {
    return this.#members.level;
  }

  get olderRedis(): OlderRedis | undefined {
    return olderRedisOf(this.#members.level, this.versionMark);
  }

  get budget(): Budget | undefined {
    return hasBudget(this.#members.level) ? this.#budget : undefined;
  }

  /** Reads the marks that the origin node put before the command (command-record.ts). Returns the offset of the command. */
  takeMarks(buffer: Buffer, start: number, end: number): number {
    if (!this.#hasMarks && hasNoMarks(buffer, start)) return (this.commandStart = start);
    this.#hasMarks = !hasNoMarks(buffer, start);
    this.database = databaseOfRecord(buffer, start, end);
    const versionAt = databaseMarkEnd(buffer, start);
    this.versionMark = versionMarkAt(buffer, versionAt, end);
    const at = versionMarkEnd(buffer, versionAt);
    this.lacksMemory = isWithoutMemory(buffer, at);
    const renamesAt = this.audience.take(buffer, this.lacksMemory ? at + 1 : at, end);
    this.commandStart = renamesEnd(buffer, renamesAt, end);
    this.renames = renamesIn(buffer, renamesAt, this.commandStart);
    return this.commandStart;
  }

  get user(): User | undefined {
    return this.#budget.user;
  }

  get changedElements(): string[] | null {
    return this.changes.elements;
  }

  get effects(): ChangeFeed | null {
    return this.changes.feed;
  }

  get outlet(): ScriptOutlet | null {
    return this.client?.scriptOutlet ?? null;
  }

  get lookups(): LookupCounters | undefined {
    return this.client?.lookups;
  }

  nowMicroseconds(): number {
    if (hasRequestTimes(this.#members.level)) return this.requestTimes.read(this.nowMs);
    return Math.floor(this.nowMs) * MICROSECONDS_PER_MS;
  }

  random(): number {
    return this.entryRandom.next();
  }

  get changeNumber(): number {
    return this.changes.stamps.count;
  }

  changed(index: number, kind: KeyEvent, event: string): void {
    const { buffer, starts, ends } = this.argv;
    this.changes.changed(buffer, starts[index], ends[index], kind, event);
  }

  happened(index: number, kind: KeyEvent, event: string): void {
    const { buffer, starts, ends } = this.argv;
    this.changes.happened(buffer, starts[index], ends[index], kind, event);
  }

  allWillChange(database: number | null, swappedWith?: number): void {
    this.changes.changeListener?.allWillChange?.(database, swappedWith);
  }

  allChanged(database: number | null): void {
    this.changes.allChanged(database);
  }

  exchanged(first: number, second: number): void {
    this.changes.exchanged(first, second);
  }
}

// The subscriber counts for channels that a script publishes to, as the client's node saw them when it proposed the script. They are part
// of the record (command-record.ts) below feature level 12, which replicates the counts instead (subscriber-table.ts).

export class Audience implements AudienceView {
  readonly #argv: Argv;
  #buffer: Buffer = EMPTY;
  #start = 0;
  #end = 0;

  /** `argv` is filled with the command's arguments later. */
  constructor(argv: Argv) {
    this.#argv = argv;
  }

  /**
   * Reads the audience mark, the record prefix with these counts, if there is one at `start`. Returns the offset of the
   * command.
   */
  take(buffer: Buffer, start: number, end: number): number {
    const behind = audienceEnd(buffer, start, end);
    this.#buffer = buffer;
    this.#start = start + AUDIENCE_HEADER_BYTES;
    this.#end = behind;
    return behind;
  }

  receivers({ isShard, channel }: Pick<Publication, "isShard" | "channel">): number {
    const buffer = this.#buffer;
    for (let at = this.#start; at < this.#end; at += SUBSCRIBED_CHANNEL_BYTES) {
      if (this.#isArgument(buffer.readUInt32LE(at), channel)) {
        return buffer.readUInt32LE(at + (isShard ? 8 : 4));
      }
    }
    return 0;
  }

  #isArgument(index: number, channel: Uint8Array): boolean {
    const { buffer, count, starts, ends } = this.#argv;
    return index < count && buffer.subarray(starts[index], ends[index]).equals(channel);
  }
}

const EMPTY: Buffer = Buffer.alloc(0);
