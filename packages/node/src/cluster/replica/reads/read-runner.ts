/** Runs read commands against the local state. The runner is also the context of each command. */
import type { User } from "@ferrite/acl";
import type { KeyspaceApi } from "@ferrite/storage";
import type {
  AwaitedRead,
  KeyContext,
  LookupCounters,
  ReadCommand,
  ReadRun,
} from "../../../engine/commands/command.ts";
import type { Reader } from "../write-path.ts";
import type { DocumentSearchView } from "../../../engine/commands/views/document-search-view.ts";
import type { ElementSearchView } from "../../../engine/commands/views/element-search-view.ts";
import type { WaitQueues } from "../../../engine/commands/wait-queues.ts";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import { readCommandRecord } from "../../../engine/state-machine/command-record.ts";
import { Argv as ArgvClass, type Argv } from "../../../engine/resp/argv.ts";
import { SilentReply, type Reply } from "../../../engine/resp/reply.ts";
import { RespReply } from "../../../engine/resp/encoder.ts";
import { AWAITED_VALUES } from "../../../engine/commands/views/cold-keys.ts";
import { OverBudget } from "../../../engine/commands/views/budget-view.ts";
import type { Budget } from "../../../engine/state-machine/budget/budget.ts";
import { COLD_UNREADABLE } from "../../../engine/commands/error-texts.ts";
import { isColdUnreadable } from "../../../engine/state-machine/errors.ts";
import { RequestTimes } from "../../../engine/state-machine/request-times.ts";
import type { ClusterSettings } from "../../../engine/state-machine/cluster-settings.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { SearchIndexes } from "../../../engine/commands/search-indexes.ts";
import type { SlotOwnership } from "../../../engine/shards/shard-state.ts";

/** Blocked reads consume nothing, so they need no queue order. */
class ReadLine implements WaitQueues {
  hasJoined = false;

  isTaken(): boolean {
    return false;
  }

  join(): void {
    this.hasJoined = true;
  }
}

export class ReadRunner implements KeyContext {
  argv: Argv = new ArgvClass();
  reply: Reply = new SilentReply();
  keyspace!: KeyspaceApi;
  searchIndexes!: SearchIndexes;
  slots!: SlotOwnership;
  clusterSettings!: ClusterSettings;
  budget!: Budget;
  nowMs = 0;
  skipsTouch = false;
  lookups: LookupCounters = { hits: 0, misses: 0 };
  line: WaitQueues | undefined = undefined;
  elements: ElementSearchView | undefined = undefined;
  documents: DocumentSearchView | undefined = undefined;
  reader: Reader | undefined = undefined;
  readonly random: () => number;
  readonly #line: ReadLine = new ReadLine();
  readonly #awaitedArgv: Argv = new ArgvClass();
  readonly #ceilingBytes: () => number;
  /** The times of this node's read-only scripts. */
  readonly #times: RequestTimes = new RequestTimes();
  #writeTimes!: RequestTimes;

  constructor(machine: StateMachine, random: () => number, ceilingBytes: () => number) {
    this.random = random;
    this.#ceilingBytes = ceilingBytes;
    this.machine = machine;
  }

  get user(): User | undefined {
    return this.budget.user;
  }

  get searchDialect(): number {
    return this.clusterSettings.current.searchDialect;
  }

  nowMicroseconds(): number {
    const times = this.#times;
    times.latest = Math.max(times.latest, this.#writeTimes.latest);
    return times.read(this.nowMs);
  }

  searchWith(elements: ElementSearchView, documents: DocumentSearchView): void {
    this.elements = elements;
    this.documents = documents;
  }

  /** Switches to the state of a received snapshot. */
  set machine(machine: StateMachine) {
    this.keyspace = machine.keyspace;
    this.searchIndexes = machine.searchIndexes;
    this.slots = machine.shards;
    this.#writeTimes = machine.requestTimes;
    this.clusterSettings = machine.settings;
    this.budget = machine.budget.withCeiling(this.#ceilingBytes);
  }

  /** Restores the selected database afterwards, because the read may be part of a transaction that is being applied. */
  run(command: ReadRun, argv: Argv, reply: Reply, reader: Reader, nowMs: number): void {
    const { keyspace, budget } = this;
    const before = keyspace.database;
    this.argv = argv;
    this.reply = reply;
    this.nowMs = nowMs;
    this.skipsTouch = reader.noTouch;
    this.reader = reader;
    const output = reply instanceof RespReply ? reply : null;
    const mark = output?.mark() ?? 0;
    const { database, queuedRead } = reader;
    if (database !== before) keyspace.database = database;
    budget.user = reader.access?.user ?? undefined;
    if (queuedRead !== "next") budget.begin(queuedRead === "first");
    if (output !== null) output.budget = budget;
    try {
      budget.admit(command.cost, argv, nowMs);
      command.run(this);
    } catch (error) {
      // The caller that has begun the attempt runs the read again.
      if (error === AWAITED_VALUES) return output?.truncate(mark);
      if (!(error instanceof OverBudget) && !isColdUnreadable(error)) throw error;
      if (output !== null) output.budget = null;
      output?.truncate(mark);
      reply.error(error instanceof OverBudget ? error.replyText : COLD_UNREADABLE);
    } finally {
      if (output !== null) output.budget = null;
      if (database !== before) keyspace.database = before;
      this.reader = undefined;
      if (this.#times.current !== 0) this.#times.finish();
      budget.release();
    }
  }

  /** Runs a blocking read. Returns the keys that it waits for, or null if it has replied. */
  runOrWait(
    command: ReadCommand,
    argv: Argv,
    reply: Reply,
    reader: Reader,
    nowMs: number,
  ): readonly AwaitedRead[] | null {
    this.#line.hasJoined = false;
    this.line = this.#line;
    this.run(command, argv, reply, reader, nowMs);
    this.line = undefined;
    if (!this.#line.hasJoined) return null;
    return withDatabase(this.keyspace, reader.database, () => command.waits!.awaited(this));
  }

  /** Serves a blocked read. Returns false if it still has no result. */
  serve(
    command: ReadCommand,
    request: Buffer,
    reply: Reply,
    reader: Reader,
    nowMs: number,
  ): boolean {
    const { keyspace } = this;
    readCommandRecord(request, 0, request.length, this.#awaitedArgv);
    this.argv = this.#awaitedArgv;
    this.reply = reply;
    this.nowMs = nowMs;
    this.skipsTouch = reader.noTouch;
    return withDatabase(keyspace, reader.database, () => command.waits!.serve(this));
  }
}
