/** The parts of the replicated state, and what the modules of apply share. `StateMachine` applies entries to them. */
import type { UserTable } from "@ferrite/acl";
import type { Configuration } from "@ferrite/raft";
import { Keyspace, type KeyspaceOptions } from "@ferrite/storage";
import { FEATURE_LEVEL_MAX } from "../feature-level.ts";
import { Computations } from "../commands/computations.ts";
import { MembersTable } from "../membership/members-table.ts";
import { Anchors } from "./anchors.ts";
import { AtomicRequests } from "./atomic-requests.ts";
import { BatchReader } from "./batch.ts";
import { ClusterSettings } from "./cluster-settings.ts";
import { CommandsInApply } from "./commands-in-apply.ts";
import { BEFORE_EXPIRY_MS } from "../commands/import.ts";
import { ImportTable } from "./import-table.ts";
import { KeyChanges } from "./key-changes.ts";
import { CommandsOfLevel, Scripts } from "./scripts/scripts.ts";
import { RequestTimes } from "./request-times.ts";
import { Sessions } from "./sessions.ts";
import { WaitingService } from "./waiting-service.ts";
import { WriteCheck, type AccessPorts } from "./write-check.ts";
import type { WriteLookup } from "./write-client.ts";
import { ApplyContext } from "./apply-context.ts";
import type { ApplyListener, CommandObserver } from "./apply-listener.ts";
import { Budget, type BudgetParts } from "./budget/budget.ts";
import { SearchIndexes } from "../commands/search-indexes.ts";
import { ShardState } from "../shards/shard-state.ts";
import { noteFlush } from "./slot-check.ts";
import { hasConditionalImports, refusesFullKeyspace } from "../replay/level-rules.ts";
import type { Sha1 } from "../commands/digest.ts";
import type { Member } from "../membership/member.ts";
import { SilentReply } from "../resp/reply.ts";

export interface StateMachineOptions extends Pick<
  KeyspaceOptions,
  "useCounting" | "touchMemory" | "coldValues"
> {
  readonly observer?: CommandObserver;
  readonly commands: WriteLookup;
  /**
   * The keyspace's hash seed. It derives from the cluster ID, so that SCAN cursors are valid on every node. A cluster restored from a
   * backup keeps the seed of its first snapshot.
   */
  readonly hashSeed: number;
  /** The Raft configuration at index 0. */
  readonly configuration: Configuration;
  /** The members with which the cluster was bootstrapped. */
  readonly members: readonly Member[];
  readonly access: AccessPorts;
  readonly sha1: Sha1;
  /** The highest feature level that this node supports. Defaults to the highest that this version knows. */
  readonly supportedLevel?: number;
  /** See KeyspaceOptions. */
  readonly keyspaceChunksMax?: number | undefined;
  readonly collectGarbage?: BudgetParts["collectGarbage"];
}

export class ReplicatedState {
  readonly keyspace: Keyspace;
  readonly sessions: Sessions = new Sessions();
  readonly users: UserTable;
  readonly anchors: Anchors = new Anchors();
  readonly members: MembersTable;
  readonly settings: ClusterSettings;
  readonly budget: Budget;
  readonly changes: KeyChanges;
  /** Serves blocked clients. */
  readonly waiting: WaitingService = new WaitingService(this);
  readonly scripts: Scripts;
  readonly computations: Computations;
  readonly searchIndexes: SearchIndexes;
  readonly shards: ShardState = new ShardState();
  readonly imports: ImportTable = new ImportTable();
  readonly requestTimes: RequestTimes = new RequestTimes();
  readonly supportedLevel: number;
  readonly table: WriteLookup;
  /** The entry that upgraded an existing cluster to the level of this version, if this machine has applied it. Otherwise 0. */
  upgradeIndex = 0;
  /** The configuration as of the applied index (the core's may be newer). */
  configuration: Configuration;
  appliedIndex = 0;
  appliedTerm = 0;
  /** Time of the newest applied batch, in Unix ms. */
  timeMs = 0;

  // The modules that `apply` calls share these. Nothing else uses them.
  /** The listener of the running `apply`. */
  listener!: ApplyListener;
  /** Positioned at the record being applied, which names the user. */
  readonly reader: BatchReader = new BatchReader();
  readonly check: WriteCheck;
  readonly atomic: AtomicRequests = new AtomicRequests(this);
  readonly commands: CommandsInApply = new CommandsInApply(this);
  /** Holds the arguments and the reply of the record being applied. */
  readonly context: ApplyContext;
  /** The context of blocked clients' commands. Its `argv` only aliases other argument lists. */
  readonly serving: ApplyContext;
  /** The context of rehearsals and of the steps of a slot move, which have no reply. */
  readonly silentContext: ApplyContext;

  protected readonly silent: SilentReply = new SilentReply();

  constructor(options: StateMachineOptions) {
    const { hashSeed, useCounting, touchMemory, coldValues } = options;
    const chunksMax = options.keyspaceChunksMax;
    this.keyspace = new Keyspace({ hashSeed, chunksMax, useCounting, touchMemory, coldValues });
    this.table = options.commands;
    this.changes = new KeyChanges(this.keyspace);
    this.keyspace.observer = this.changes;
    this.changes.onFlush = () => {
      if (this.shards.isSharded) noteFlush(this.shards);
    };
    this.changes.stampsAlterations = () =>
      hasConditionalImports(this.members.level) && this.imports.isRunning(this.timeMs);
    this.settings = new ClusterSettings(this.keyspace);
    this.members = new MembersTable(options.members);
    this.budget = new Budget({
      keyspace: this.keyspace,
      settings: this.settings,
      members: this.members,
      ceilingBytes: () => this.reader.memoryCeilingBytes,
      collectGarbage: options.collectGarbage,
    });
    this.computations = new Computations(this.keyspace.journal);
    this.searchIndexes = new SearchIndexes(options.sha1, this.keyspace.journal);
    this.users = options.access.newUsers();
    this.supportedLevel = options.supportedLevel ?? FEATURE_LEVEL_MAX;
    this.check = new WriteCheck(this.users, options.access, this.keyspace);
    const level = (): number => this.members.level;
    this.scripts = new Scripts({
      keyspace: this.keyspace,
      commands: new CommandsOfLevel(options.commands, level),
      level,
      check: this.check,
      sha1: options.sha1,
      changes: this.changes,
      computations: this.computations,
      searchIndexes: this.searchIndexes,
      shards: this.shards,
      settings: this.settings,
    });
    this.configuration = options.configuration;
    this.context = new ApplyContext(this.keyspace, this.silent, this);
    this.serving = new ApplyContext(this.keyspace, this.silent, this);
    this.silentContext = new ApplyContext(this.keyspace, this.silent, this);
    this.changes.waiting = this.waiting;
  }

  /** Whether `denyoom` commands are rejected when the keyspace is full. */
  get refusesWhenFull(): boolean {
    return refusesFullKeyspace(this.members.level);
  }

  /** The time by which keys are left out of a slot move. While an import runs, no key has expired by it. */
  get expiryTimeMs(): number {
    return this.imports.isRunning(this.timeMs) ? BEFORE_EXPIRY_MS : this.timeMs;
  }

  /**
   * Moves the state's time forward when this shard takes over slots from one whose clock is ahead, or when requests have used up
   * the microseconds of a millisecond. Call it only during apply.
   */
  advanceTime(timeMs: number): void {
    if (timeMs <= this.timeMs) return;
    this.timeMs = timeMs;
    this.context.nowMs = timeMs;
  }
}
