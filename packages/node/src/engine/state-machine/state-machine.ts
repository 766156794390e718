/**
 * The replicated state machine: the keyspace, users, members, node sessions and audit anchors. Only `apply` changes it. Apply is
 * deterministic: it does no I/O, and takes time and randomness from the entry. The same entries give the same state and replies on every
 * node, but only the client's node keeps the reply.
 */
import { EntryKind, type Configuration, type Entry, type Index } from "@ferrite/raft";
import { FEATURE_LEVEL_MIN } from "../feature-level.ts";
import type { Reply } from "../resp/reply.ts";
import { NOT_IN_MEMORY } from "./atomic-requests.ts";
import {
  beginEntry,
  failRemainingClients,
  pauseEntry,
  rehearseLaterWrites,
  type AwaitedValue,
  type BegunEntry,
} from "./begun-entry.ts";
import { BatchKind, uuidText } from "./batch.ts";
import { readCommandRecord } from "./command-record.ts";
import { ReplicaError, unreadableEntry } from "./errors.ts";
import { isInternalWrite } from "./internal-writes.ts";
import { Lookahead } from "./lookahead.ts";
import { applyRemovals } from "./removals-in-apply.ts";
import { returnToDisk, spillChanged, applySpillEntry } from "./spills.ts";
import { headerOf, partsHash, restoreParts, type StateHeader } from "./snapshot-format.ts";
import { isTransaction } from "./transaction-record.ts";
import { TransactionsInApply } from "./transactions-in-apply.ts";
import type { ServicePlace } from "./waiting-service.ts";
import type { WriteClient } from "./write-client.ts";
import type { ApplyListener, CommandObserver, ApplyTimeSlice } from "./apply-listener.ts";
import {
  hasColdPages,
  hasWorkRules,
  listsExpiringHashes,
  tracksChanges,
} from "../replay/level-rules.ts";
import {
  applyLeaderWrites,
  applyConfiguration,
  applyInternalWrite,
} from "./internal-writes-in-apply.ts";
import { ReplicatedState, type StateMachineOptions } from "./replicated-state.ts";

export class StateMachine extends ReplicatedState {
  observer: CommandObserver | undefined;
  readonly #transactions: TransactionsInApply = new TransactionsInApply(this);
  readonly #lookahead: Lookahead = new Lookahead();
  #begun: BegunEntry | null = null;

  constructor(options: StateMachineOptions) {
    super(options);
    this.observer = options.observer;
  }

  /** True while the next entry is partly applied. The state corresponds to no log index until `apply` has finished it. */
  get isWithinEntry(): boolean {
    return this.#begun !== null;
  }

  get awaited(): AwaitedValue | null {
    return this.#begun?.awaited ?? null;
  }

  /** Gives up an entry that awaits a value. The state then corresponds to no index, so the caller must replace it or stop. */
  abandonEntry(): void {
    const begun = this.#begun!;
    this.#begun = null;
    failRemainingClients(begun);
  }

  /**
   * Applies one entry, or as much of it as `throttle` allows.
   * @throws ReplicaError if the entry has a newer format, or corruption that no checksum detected
   */
  apply(entry: Entry, listener: ApplyListener, throttle: ApplyTimeSlice | null = null): void {
    if (entry.index !== this.appliedIndex + 1) {
      throw new ReplicaError("APPLY_ORDER", `entry ${entry.index} came after ${this.appliedIndex}`);
    }
    this.listener = listener;
    if (entry.kind === EntryKind.Normal) {
      this.#begun ??= this.#beginBatch(entry);
      const isDone = this.#begun === null || this.#continue(this.#begun, entry, throttle);
      this.#lookahead.clear();
      if (!isDone) return;
      this.#begun = null;
      returnToDisk(this);
      if (this.changes.changedKeys !== null) this.#spillChanged(true);
      const expired = this.changes.takeExpiredCount();
      if (expired > 0) listener.expired(expired);
    } else if (entry.kind === EntryKind.Configuration) {
      applyConfiguration(this, entry);
    }
    this.changes.endEntry(this.timeMs);
    this.appliedIndex = entry.index;
    this.appliedTerm = entry.term;
  }

  header(): StateHeader {
    const blessedKeys = this.keyspace.blessed.count;
    return blessedKeys === 0 ? headerOf(this) : { ...headerOf(this), blessedKeys };
  }

  /**
   * Restores a snapshot's header. The keyspace is restored separately, afterwards.
   * @throws ReplicaError BAD_SNAPSHOT if a part is unreadable or needs a higher feature level
   */
  restoreHeader(
    header: StateHeader,
    at: { readonly index: number; readonly term: number; readonly configuration: Configuration },
  ): void {
    restoreParts(this, header);
    this.#followLevel();
    this.timeMs = header.timeMs;
    this.requestTimes.latest = header.requestMicroseconds ?? 0;
    this.changes.messageCounts = { plain: 0, shard: 0, ...header.messageCounts };
    this.appliedIndex = at.index;
    this.appliedTerm = at.term;
    this.configuration = at.configuration;
  }

  /** Equal on all nodes at the same applied index. */
  stateHash(): string {
    return `${this.keyspace.stateHash()}-${this.metadataHash()}`;
  }

  /** The hash of the state outside the keyspace. */
  metadataHash(): string {
    return partsHash(this);
  }

  /** Returns null if nothing is left to do for the entry. */
  #beginBatch(entry: Entry): BegunEntry | null {
    const reader = this.reader;
    if (!reader.open(entry.data)) {
      throw new ReplicaError(
        "UNKNOWN_ENTRY",
        `entry ${entry.index} is in a format this version does not know; run the version that wrote it`,
      );
    }
    if (reader.timeMs > this.timeMs) this.timeMs = reader.timeMs;
    this.context.nowMs = this.timeMs;
    this.changes.isCounting = tracksChanges(this.members.level);
    this.changes.changedKeys = this.settings.current.debugSpillBytes > 0 ? [] : null;
    if (reader.kind === BatchKind.Spill) {
      applySpillEntry(this, entry.index);
      return null;
    }
    if (reader.kind === BatchKind.Expiry || reader.kind === BatchKind.Eviction) {
      // Each such entry also frees part of the memory of deleted large collections.
      if (reader.kind === BatchKind.Expiry) this.keyspace.makeRoom();
      return beginEntry("removals", { index: entry.index, timeMs: this.timeMs, node: "" });
    }
    if (reader.kind !== BatchKind.Commands) {
      const isNew = this.members.level === FEATURE_LEVEL_MIN && this.keyspace.size === 0;
      if (reader.kind === BatchKind.UserExpiry) this.#expireUsers(entry.index);
      else applyLeaderWrites(this, entry.index);
      if (reader.kind === BatchKind.Raise && !isNew && this.members.level === this.supportedLevel)
        this.upgradeIndex = entry.index;
      this.#followLevel();
      return null;
    }
    this.keyspace.marksChangedStrings = tracksChanges(this.members.level);
    const verdict = this.sessions.advance(reader.originKey, reader.incarnation, reader.sequence);
    const clients = this.listener.batch(reader, verdict);
    if (verdict !== "next") return null;
    const { waiting } = this;
    const place = { index: entry.index, timeMs: this.timeMs, node: reader.originKey };
    // A new session means that the node has restarted or abandoned its writes in flight, so its clients are dropped.
    if (reader.sequence === 1) {
      waiting.drop(place.node, waiting.clients.lastId);
      this.scripts.subscribers.drop(uuidText(place.node));
    }
    this.context.entryRandom.seed(reader.seed);
    return beginEntry("commands", place, clients);
  }

  /** Returns false if `throttle` has interrupted the entry, or if it waits for the disk. */
  #continue(begun: BegunEntry, entry: Entry, throttle: ApplyTimeSlice | null): boolean {
    const reader = this.reader;
    this.atomic.diskWait = this.listener.diskWait;
    if (begun.awaited?.isUndone === true) {
      // The members may have agreed to skip the record meanwhile, which changes the entry.
      reader.open(entry.data);
      for (let count = 0; count < begun.ran; count++) reader.next();
    }
    begun.awaited = null;
    try {
      if (begun.records === "commands") return this.#runCommands(begun, entry, throttle);
      this.context.reply = this.silent;
      if (begun.records === "removals") applyRemovals(this, begun);
      begun.records = "done";
      return this.#serveWaiting(begun.place, throttle);
    } catch (error) {
      pauseEntry(begun, error, this.listener);
      this.keyspace.database = 0;
      this.context.line = undefined;
      if (begun.reply === null) return false;
      this.observer?.commandInterrupted?.();
      if (this.awaited?.place === null) rehearseLaterWrites(this, begun, entry.data);
      return false;
    } finally {
      this.listener.userRuns?.(null);
    }
  }

  #runCommands(begun: BegunEntry, entry: Entry, throttle: ApplyTimeSlice | null): boolean {
    const reader = this.reader;
    const { waiting } = this;
    const { clients, place, readingClient } = begun;
    const { diskWait } = this.listener;
    if (readingClient !== null) {
      readingClient.readsResume!(diskWait);
      if (diskWait!.hasMissed) throw NOT_IN_MEMORY;
      begun.readingClient = null;
    }
    if (begun.ran > 0 && begun.reply === null && !this.#serveWaiting(place, throttle)) return false;
    let prefetched = 0;
    let userId = -1;
    while (reader.next()) {
      if (reader.recordUserId !== userId) this.#switchUser(begun, (userId = reader.recordUserId));
      if (--prefetched <= 0)
        prefetched = this.#lookahead.readRecords(this.keyspace.prefetcher, reader);
      const client = clients === null ? undefined : clients[begun.ran];
      const reply = (begun.reply =
        begun.reply === null
          ? (client?.replyForWrite() ?? this.silent)
          : (client?.writeResumes?.() ?? begun.reply));
      this.observer?.commandStarts(entry, begun.ran + 1);
      if (isInternalWrite(reader.buffer, reader.recordStart, reader.recordEnd)) {
        applyInternalWrite(this, entry.index, reply);
        // The write may have changed the user.
        userId = -1;
      } else {
        this.#runCommand(reply, client);
        if (this.budget.hasOverrun) this.#noteOverrun(begun, userId);
      }
      begun.reply = null;
      begun.ran++;
      this.changes.feed?.endRequest();
      if (this.requestTimes.current !== 0) {
        this.advanceTime(this.requestTimes.finish());
        place.timeMs = this.timeMs;
      }
      returnToDisk(this);
      if (this.changes.changedKeys !== null) this.#spillChanged(false);
      this.observer?.commandFinished(begun.ran);
      const joined = waiting.takeJoined();
      if (joined === null) client?.writeApplied(entry.index, diskWait);
      else client?.writeWaits?.(joined.id);
      if (client !== undefined && diskWait?.hasMissed === true) {
        begun.readingClient = client;
        throw NOT_IN_MEMORY;
      }
      if (!this.#serveWaiting(place, throttle)) return false;
      if (throttle !== null && throttle.isOver() && begun.ran < reader.count) return false;
    }
    if (begun.ran !== reader.count) {
      throw unreadableEntry(entry.index, `${begun.ran} of ${reader.count} records`);
    }
    return true;
  }

  #switchUser(begun: BegunEntry, userId: number): void {
    const { budget } = this;
    budget.user = this.users.byId(userId);
    budget.overruns = begun.overruns?.get(userId) ?? 0;
    budget.hasOverrun = false;
    this.listener.userRuns?.(userId);
  }

  /** No node can hold back requests that are in the log already, so a pipeline of endless scripts would stop the cluster for each of them. */
  #noteOverrun(begun: BegunEntry, userId: number): void {
    const { budget } = this;
    budget.hasOverrun = false;
    if (hasWorkRules(this.members.level))
      (begun.overruns ??= new Map()).set(userId, ++budget.overruns);
  }

  #runCommand(reply: Reply, client: WriteClient | undefined): void {
    const { buffer, recordStart, recordEnd } = this.reader;
    const context = this.context;
    context.reply = reply;
    const start = context.takeMarks(buffer, recordStart, recordEnd);
    if (isTransaction(buffer, recordStart, recordEnd)) {
      this.#transactions.run(context, client);
      this.keyspace.database = 0;
      return;
    }
    const parsed = this.#lookahead.take(start);
    if (parsed !== null) context.argv.copyFrom(parsed.argv);
    else if (!readCommandRecord(buffer, start, recordEnd, context.argv)) {
      return reply.error("ERR Protocol error: the record is not a command");
    }
    context.line = this.waiting;
    this.keyspace.database = context.database;
    this.commands.run(context, client);
    this.keyspace.database = 0;
    context.line = undefined;
  }

  /** Serves blocked clients between records, so they never see part of a transaction or script. Returns false if interrupted. */
  #serveWaiting(at: ServicePlace, throttle: ApplyTimeSlice | null): boolean {
    this.waiting.work(at, throttle);
    if (this.waiting.isInterrupted) return false;
    const { reads } = this.changes;
    return reads === null || !reads.hasReady || reads.serve(throttle);
  }

  #followLevel(): void {
    const { deadlines, cold } = this.keyspace;
    deadlines.requireListings(listsExpiringHashes(this.members.level));
    cold.movesStubs = cold.movesPages = hasColdPages(this.members.level);
  }

  /** Expires users as of the entry's time. */
  #expireUsers(index: Index): void {
    if (this.shards.isSecondary) return;
    const outcome = this.users.expire(this.timeMs);
    if (outcome.ok && outcome.change !== null) this.listener.usersChanged(outcome.change, index);
  }

  #spillChanged(seals: boolean): void {
    const bytesMin = this.settings.current.debugSpillBytes || Infinity;
    spillChanged(this.keyspace, this.changes.changedKeys!, bytesMin);
    if (seals) this.keyspace.cold.segments.seal();
  }
}
