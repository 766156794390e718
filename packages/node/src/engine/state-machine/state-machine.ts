/**
 * The replicated state machine: the keyspace, users, members, node sessions and audit anchors. Only `apply` changes it. Apply is
 * deterministic: it does no I/O, and takes time and randomness from the entry. The same entries give the same state and replies on every
 * node, but only the client's node keeps the reply.
 */
import type { UserTable } from "@ferrite/acl";
import {
  EntryKind,
  decodeConfiguration,
  type Configuration,
  type Entry,
  type Index,
} from "@ferrite/raft";
import { Keyspace } from "@ferrite/storage";
import { FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN, LEVEL_0_4 } from "../feature-level.ts";
import { Computations } from "../commands/computations.ts";
import { MembersTable } from "../membership/members-table.ts";
import { SilentReply } from "../resp/encoder.ts";
import type { Reply } from "../resp/reply.ts";
import { Anchors } from "./anchors.ts";
import { AtomicRequests } from "./atomic-requests.ts";
import {
  beginEntry,
  failRemainingClients,
  pauseEntry,
  type AwaitedValue,
  type BegunEntry,
} from "./begun-entry.ts";
import { BatchKind, BatchReader, uuidText } from "./batch.ts";
import { ClusterSettings } from "./cluster-settings.ts";
import { CommandsInApply } from "./commands-in-apply.ts";
import { readCommandRecord } from "./command-record.ts";
import { ReplicaError, unreadableEntry } from "./errors.ts";
import { BEFORE_EXPIRY_MS } from "../commands/import.ts";
import { ImportTable } from "./import-table.ts";
import { KeyChanges } from "./key-changes.ts";
import { isInternalWrite } from "./internal-writes.ts";
import { MembersInApply } from "./members-in-apply.ts";
import { InternalWritesInApply, type WritePlace } from "./internal-writes-in-apply.ts";
import { Lookahead } from "./lookahead.ts";
import { applyRemovals } from "./removals-in-apply.ts";
import { returnToDisk } from "./returns-to-disk.ts";
import { CommandsOfLevel } from "./scripts/commands-of-level.ts";
import { Scripts } from "./scripts/scripts.ts";
import { applySpill, readSpillParameters, spillChanged } from "./spills.ts";
import { Sessions } from "./sessions.ts";
import { headerOf, partsHash, restoreParts, type StateHeader } from "./state-header.ts";
import { isTransaction } from "./transaction-record.ts";
import { TransactionsInApply } from "./transactions-in-apply.ts";
import { WaitingService, type ServicePlace } from "./waiting-service.ts";
import { WriteCheck } from "./write-check.ts";
import type { WriteClient, WriteLookup } from "./write-client.ts";
import { rehearseLaterWrites, type WriteRehearsalParts } from "./write-rehearsal.ts";
import { ApplyContext } from "./apply-context.ts";
import type { ApplyListener, CommandObserver } from "./apply-listener.ts";
import type { ApplyTimeSlice } from "./apply-time-slice.ts";
import type { StateMachineOptions } from "./state-machine-options.ts";
import { Budget } from "./budget/budget.ts";
import { SearchIndexes } from "../commands/search-indexes.ts";
import { ShardState } from "../shards/shard-state.ts";
import { noteFlush } from "./slot-check.ts";
import { refusesFullKeyspace, tracksChanges } from "../replay/level-rules.ts";

export class StateMachine {
  readonly keyspace: Keyspace;
  readonly sessions: Sessions = new Sessions();
  readonly users: UserTable;
  readonly anchors: Anchors = new Anchors();
  readonly members: MembersTable;
  readonly settings: ClusterSettings;
  readonly budget: Budget;
  readonly changes: KeyChanges;
  /** Serves blocked clients. */
  readonly waiting: WaitingService;
  readonly scripts: Scripts;
  readonly computations: Computations;
  readonly searchIndexes: SearchIndexes;
  readonly shards: ShardState = new ShardState();
  readonly imports: ImportTable = new ImportTable();
  readonly supportedLevel: number;
  readonly table: WriteLookup;
  /** The entry that upgraded an existing cluster to the level of this version, if this machine has applied it. Otherwise 0. */
  upgradeIndex = 0;
  readonly #membership: MembersInApply;
  readonly #atomic: AtomicRequests;
  readonly #commands: CommandsInApply;
  readonly #transactions: TransactionsInApply;
  readonly #context: ApplyContext;
  readonly #rehearsal: WriteRehearsalParts;
  readonly #silent: SilentReply = new SilentReply();
  readonly #reader: BatchReader = new BatchReader();
  readonly #lookahead: Lookahead = new Lookahead();
  readonly #internal: InternalWritesInApply;
  readonly #observer: CommandObserver | undefined;
  #configuration: Configuration;
  #appliedIndex = 0;
  #appliedTerm = 0;
  #timeMs = 0;
  #begun: BegunEntry | null = null;

  constructor(options: StateMachineOptions) {
    const { hashSeed, useCounting, touchMemory, coldValues } = options;
    const chunksMax = options.keyspaceChunksMax;
    this.keyspace = new Keyspace({ hashSeed, chunksMax, useCounting, touchMemory, coldValues });
    this.#observer = options.observer;
    this.table = options.commands;
    this.changes = new KeyChanges(this.keyspace);
    this.keyspace.observer = this.changes;
    this.changes.onFlush = () => {
      if (this.shards.isSharded) noteFlush(this.shards);
    };
    this.settings = new ClusterSettings(this.keyspace);
    this.members = new MembersTable(options.members);
    this.budget = new Budget({
      keyspace: this.keyspace,
      settings: this.settings,
      members: this.members,
      ceilingBytes: () => this.#reader.memoryCeilingBytes,
      collectGarbage: options.collectGarbage,
    });
    this.computations = new Computations(this.keyspace.journal);
    this.searchIndexes = new SearchIndexes(options.sha1, this.keyspace.journal);
    this.users = options.access.newUsers();
    this.supportedLevel = options.supportedLevel ?? FEATURE_LEVEL_MAX;
    this.#membership = new MembersInApply(this);
    const check = new WriteCheck(this.users, options.access, this.keyspace);
    const atomic = (this.#atomic = new AtomicRequests(this));
    this.#commands = new CommandsInApply({
      atomic,
      imports: this.imports,
      keyspace: this.keyspace,
      commands: options.commands,
      check,
      shards: this.shards,
      reader: this.#reader,
      refusesWhenFull: () => this.refusesWhenFull,
    });
    this.#transactions = new TransactionsInApply({
      atomic,
      keyspace: this.keyspace,
      stamps: this.changes.stamps,
      lookup: options.commands,
      commands: this.#commands,
      check,
      shards: this.shards,
      reader: this.#reader,
    });
    const level = (): number => this.members.level;
    this.scripts = new Scripts({
      keyspace: this.keyspace,
      commands: new CommandsOfLevel(options.commands, level),
      level,
      check,
      sha1: options.sha1,
      changes: this.changes,
      computations: this.computations,
      searchIndexes: this.searchIndexes,
      shards: this.shards,
      settings: this.settings,
    });
    this.#configuration = options.configuration;
    this.#context = new ApplyContext(this.keyspace, this.#silent, this);
    const context = new ApplyContext(this.keyspace, this.#silent, this);
    this.#rehearsal = { atomic, commands: this.#commands, lookup: options.commands, context };
    this.waiting = new WaitingService({
      atomic,
      keyspace: this.keyspace,
      lookup: options.commands,
      commands: this.#commands,
      reader: this.#reader,
      asking: this.#context,
      serving: new ApplyContext(this.keyspace, this.#silent, this),
      aclRevision: () => this.users.revision,
    });
    this.changes.waiting = this.waiting;
    this.#internal = new InternalWritesInApply(
      {
        users: this.users,
        anchors: this.anchors,
        membership: this.#membership,
        settings: this.settings,
        keyspace: this.keyspace,
        check,
        waiting: this.waiting,
        subscribers: this.scripts.subscribers,
        shardParts: this,
        attempt: (step) => atomic.attempt(context, step),
      },
      this.#reader,
      this.#context.argv,
    );
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  get appliedTerm(): number {
    return this.#appliedTerm;
  }

  /** The configuration as of the applied index (the core's may be newer). */
  get configuration(): Configuration {
    return this.#configuration;
  }

  /** Whether `denyoom` commands are rejected when the keyspace is full. */
  get refusesWhenFull(): boolean {
    return refusesFullKeyspace(this.members.level);
  }

  /** Time of the newest applied batch, in Unix ms. */
  get timeMs(): number {
    return this.#timeMs;
  }

  /** The time by which keys are removed or left out of a slot move. While an import runs, no key has expired by it. */
  get expiryTimeMs(): number {
    return this.imports.keepsExpired(this.#timeMs) ? BEFORE_EXPIRY_MS : this.#timeMs;
  }

  /**
   * Moves the state's time forward when this shard takes over slots from one whose clock is ahead. Call it only during
   * apply.
   */
  advanceTime(timeMs: number): void {
    if (timeMs <= this.#timeMs) return;
    this.#timeMs = timeMs;
    this.#context.nowMs = timeMs;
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
    if (entry.index !== this.#appliedIndex + 1) {
      throw new ReplicaError(
        "APPLY_ORDER",
        `entry ${entry.index} came after ${this.#appliedIndex}`,
      );
    }
    if (entry.kind === EntryKind.Normal) {
      this.#begun ??= this.#beginBatch(entry, listener);
      const isDone = this.#begun === null || this.#continue(this.#begun, entry, listener, throttle);
      this.#lookahead.clear();
      if (!isDone) return;
      this.#begun = null;
      returnToDisk(this, this.#reader);
      if (this.changes.changedKeys !== null) this.#spillChanged(true);
      const expired = this.changes.takeExpiredCount();
      if (expired > 0) listener.expired(expired);
    } else if (entry.kind === EntryKind.Configuration) {
      this.#configure(entry, listener);
    }
    this.changes.endEntry(this.#timeMs);
    this.#appliedIndex = entry.index;
    this.#appliedTerm = entry.term;
  }

  header(): StateHeader {
    return headerOf(this);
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
    this.#timeMs = header.timeMs;
    this.#appliedIndex = at.index;
    this.#appliedTerm = at.term;
    this.#configuration = at.configuration;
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
  #beginBatch(entry: Entry, listener: ApplyListener): BegunEntry | null {
    const reader = this.#reader;
    if (!reader.open(entry.data)) {
      throw new ReplicaError(
        "UNKNOWN_ENTRY",
        `entry ${entry.index} is in a format this version does not know; run the version that wrote it`,
      );
    }
    if (reader.timeMs > this.#timeMs) this.#timeMs = reader.timeMs;
    this.#context.nowMs = this.#timeMs;
    this.changes.isCounting = tracksChanges(this.members.level);
    this.changes.changedKeys = this.settings.current.debugSpillBytes > 0 ? [] : null;
    if (reader.kind === BatchKind.Spill) return this.#applySpill(entry);
    if (reader.kind === BatchKind.Expiry || reader.kind === BatchKind.Eviction) {
      // Each such entry also frees part of the memory of deleted large collections.
      if (reader.kind === BatchKind.Expiry) this.keyspace.makeRoom();
      return beginEntry("removals", { index: entry.index, timeMs: this.#timeMs, node: "" });
    }
    if (reader.kind !== BatchKind.Commands) {
      const isNew = this.members.level === FEATURE_LEVEL_MIN && this.keyspace.size === 0;
      if (reader.kind === BatchKind.UserExpiry) this.#expireUsers(entry.index, listener);
      else this.#internal.lead(this.#placeOf(entry), listener);
      if (reader.kind === BatchKind.Raise && !isNew && this.members.level === this.supportedLevel)
        this.upgradeIndex = entry.index;
      this.#followLevel();
      return null;
    }
    this.keyspace.marksChangedStrings = tracksChanges(this.members.level);
    const verdict = this.sessions.advance(reader.originKey, reader.incarnation, reader.sequence);
    const clients = listener.batch(reader, verdict);
    if (verdict !== "next") return null;
    const { waiting } = this;
    const place = { index: entry.index, timeMs: this.#timeMs, node: reader.originKey };
    // A new session means that the node has restarted or abandoned its writes in flight, so its clients are dropped.
    if (reader.sequence === 1) {
      waiting.drop(place.node, waiting.clients.lastId, listener);
      this.scripts.subscribers.drop(uuidText(place.node));
    }
    this.#context.entryRandom.seed(reader.seed);
    return beginEntry("commands", place, clients);
  }

  /** Returns false if `throttle` has interrupted the entry, or if it waits for the disk. */
  #continue(
    begun: BegunEntry,
    entry: Entry,
    listener: ApplyListener,
    throttle: ApplyTimeSlice | null,
  ): boolean {
    const reader = this.#reader;
    this.#atomic.diskWait = listener.diskWait;
    if (begun.awaited?.isUndone === true) {
      // The members may have agreed to skip the record meanwhile, which changes the entry.
      reader.open(entry.data);
      for (let count = 0; count < begun.ran; count++) reader.next();
    }
    begun.awaited = null;
    try {
      if (begun.records === "commands") return this.#runCommands(begun, entry, listener, throttle);
      this.#context.reply = this.#silent;
      const attempt = (step: () => void): void => this.#atomic.attempt(this.#context, step);
      if (begun.records === "removals") applyRemovals(this, reader, listener, { begun, attempt });
      begun.records = "done";
      return this.#serveWaiting(begun.place, listener, throttle);
    } catch (error) {
      pauseEntry(begun, error, listener);
      this.keyspace.database = 0;
      this.#context.line = undefined;
      if (begun.reply === null) return false;
      this.#observer?.commandExcused?.();
      if (this.awaited?.place === null)
        rehearseLaterWrites(this.#rehearsal, begun, entry.data, listener);
      return false;
    }
  }

  #runCommands(
    begun: BegunEntry,
    entry: Entry,
    listener: ApplyListener,
    throttle: ApplyTimeSlice | null,
  ): boolean {
    const reader = this.#reader;
    const { waiting } = this;
    const { clients, place } = begun;
    if (begun.ran > 0 && begun.reply === null && !this.#serveWaiting(place, listener, throttle))
      return false;
    let prefetched = 0;
    while (reader.next()) {
      if (--prefetched <= 0)
        prefetched = this.#lookahead.readRecords(this.keyspace.prefetcher, reader);
      const client = clients === null ? undefined : clients[begun.ran];
      const reply = (begun.reply =
        begun.reply === null
          ? (client?.replyForWrite() ?? this.#silent)
          : (client?.writeResumes?.() ?? begun.reply));
      this.#observer?.commandStarts(entry, begun.ran + 1);
      if (isInternalWrite(reader.buffer, reader.recordStart, reader.recordEnd)) {
        this.#internal.run(this.#placeOf(entry), reply, listener);
      } else this.#runCommand(reply, listener, client);
      begun.reply = null;
      begun.ran++;
      this.changes.feed?.endRequest();
      if (this.#context.audience.awaitsMessage) this.#context.audience.report(listener, place.node);
      returnToDisk(this, reader);
      if (this.changes.changedKeys !== null) this.#spillChanged(false);
      this.#observer?.commandFinished(begun.ran);
      const joined = waiting.takeJoined();
      if (joined === null) client?.writeApplied(entry.index);
      else client?.writeWaits?.(joined.id);
      if (!this.#serveWaiting(place, listener, throttle)) return false;
      if (throttle !== null && throttle.isOver() && begun.ran < reader.count) return false;
    }
    if (begun.ran !== reader.count) {
      throw unreadableEntry(entry.index, `${begun.ran} of ${reader.count} records`);
    }
    return true;
  }

  #runCommand(reply: Reply, listener: ApplyListener, client: WriteClient | undefined): void {
    const { buffer, recordStart, recordEnd } = this.#reader;
    const context = this.#context;
    context.reply = reply;
    const start = context.takeMarks(buffer, recordStart, recordEnd);
    if (isTransaction(buffer, recordStart, recordEnd)) {
      this.#transactions.run(context, listener, client);
      return;
    }
    const parsed = this.#lookahead.take(start);
    if (parsed !== null) context.argv.copyFrom(parsed.argv);
    else if (!readCommandRecord(buffer, start, recordEnd, context.argv)) {
      reply.error("ERR Protocol error: the record is not a command");
      return;
    }
    context.line = this.waiting;
    this.keyspace.database = context.database;
    this.#commands.run(context, listener, client);
    this.keyspace.database = 0;
    context.line = undefined;
  }

  /** Serves blocked clients between records, so they never see part of a transaction or script. Returns false if interrupted. */
  #serveWaiting(
    at: ServicePlace,
    listener: ApplyListener,
    throttle: ApplyTimeSlice | null,
  ): boolean {
    this.waiting.work(at, listener, throttle);
    if (this.waiting.isInterrupted) return false;
    const { reads } = this.changes;
    return reads === null || !reads.hasReady || reads.serve(throttle);
  }

  #followLevel(): void {
    const { hashes, cold } = this.keyspace;
    hashes.paged.listsAll = cold.movesStubs = cold.movesPages = this.members.level >= LEVEL_0_4;
  }

  #placeOf({ index }: Entry): WritePlace {
    return { index, timeMs: this.#timeMs, configuration: this.#configuration };
  }

  #configure(entry: Entry, listener: ApplyListener): void {
    const before = this.#configuration;
    this.#configuration = decodeConfiguration(entry.data);
    this.anchors.keepMembers(this.#configuration);
    this.#membership.configured(before, this.#configuration);
    listener.membersChanged(entry.index);
  }

  /** Expires users as of the entry's time. */
  #expireUsers(index: Index, listener: ApplyListener): void {
    if (this.shards.isSecondary) return;
    const outcome = this.users.expire(this.#timeMs);
    if (outcome.ok && outcome.change !== null) listener.usersChanged(outcome.change, index);
  }

  #applySpill({ index }: Entry): null {
    const reader = this.#reader;
    const parameters = readSpillParameters(reader);
    if (parameters === null) throw unreadableEntry(index, "parameters");
    this.keyspace.database = reader.database;
    applySpill(this.keyspace, reader, parameters, this.settings.current.maxDiskBytes, this.#timeMs);
    this.keyspace.database = 0;
    return null;
  }

  #spillChanged(seals: boolean): void {
    const bytesMin = this.settings.current.debugSpillBytes || Infinity;
    spillChanged(this.keyspace, this.changes.changedKeys!, bytesMin);
    if (seals) this.keyspace.cold.segments.seal();
  }
}
