/** Runs read commands against the local state. One context is reused for all of them. */
import type { KeyspaceApi } from "@ferrite/storage";
import type {
  AwaitedRead,
  KeyContext,
  LookupCounters,
  ReadCommand,
  ReadRun,
} from "../../../engine/commands/command.ts";
import type { Reader } from "../write-path.ts";
import type { ElementSearchView } from "../../../engine/commands/views/element-search-view.ts";
import type { WaitingLine } from "../../../engine/commands/waiting-line.ts";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import { readCommandRecord } from "../../../engine/state-machine/command-record.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import { Argv as ArgvClass } from "../../../engine/resp/argv.ts";
import { SilentReply } from "../../../engine/resp/encoder.ts";

class ReadContext implements KeyContext {
  argv: Argv = new ArgvClass();
  reply: Reply = new SilentReply();
  keyspace: KeyspaceApi;
  nowMs = 0;
  leavesNoTrace = false;
  lookups: LookupCounters = { hits: 0, misses: 0 };
  line: WaitingLine | undefined = undefined;
  elements: ElementSearchView | undefined = undefined;
  readonly #random: () => number;

  constructor(keyspace: KeyspaceApi, random: () => number) {
    this.keyspace = keyspace;
    this.#random = random;
  }

  random(): number {
    return this.#random();
  }
}

/** Who reads takes nothing away: there is no order in which they are served. */
class ReadLine implements WaitingLine {
  hasJoined = false;

  isTaken(): boolean {
    return false;
  }

  join(): void {
    this.hasJoined = true;
  }
}

export class ReadRunner {
  readonly #context: ReadContext;
  readonly #line: ReadLine = new ReadLine();
  readonly #awaitedArgv: Argv = new ArgvClass();

  constructor(keyspace: KeyspaceApi, random: () => number) {
    this.#context = new ReadContext(keyspace, random);
  }

  set lookups(counters: LookupCounters) {
    this.#context.lookups = counters;
  }

  set elements(elements: ElementSearchView) {
    this.#context.elements = elements;
  }

  /** A received snapshot brought another keyspace. */
  set keyspace(keyspace: KeyspaceApi) {
    this.#context.keyspace = keyspace;
  }

  /** Also within a transaction that is being applied, and may be in another database. */
  run(command: ReadRun, argv: Argv, reply: Reply, reader: Reader, nowMs: number): void {
    const context = this.#context;
    const { keyspace } = context;
    const before = keyspace.database;
    context.argv = argv;
    context.reply = reply;
    context.nowMs = nowMs;
    context.leavesNoTrace = reader.noTouch;
    if (reader.database === before) return command.run(context);
    keyspace.database = reader.database;
    try {
      command.run(context);
    } finally {
      keyspace.database = before;
    }
  }

  /** The same for a read that waits when there is nothing for it: what it waits for, or null when it was answered. */
  runOrWait(
    command: ReadCommand,
    argv: Argv,
    reply: Reply,
    reader: Reader,
    nowMs: number,
  ): readonly AwaitedRead[] | null {
    this.#line.hasJoined = false;
    this.#context.line = this.#line;
    this.run(command, argv, reply, reader, nowMs);
    this.#context.line = undefined;
    if (!this.#line.hasJoined) return null;
    const context = this.#context;
    return withDatabase(context.keyspace, reader.database, () => command.waits!.awaited(context));
  }

  /** Answers one who has waited; false when there is still nothing. */
  serve(
    command: ReadCommand,
    request: Buffer,
    reply: Reply,
    reader: Reader,
    nowMs: number,
  ): boolean {
    const context = this.#context;
    const { keyspace } = context;
    readCommandRecord(request, 0, request.length, this.#awaitedArgv);
    context.argv = this.#awaitedArgv;
    context.reply = reply;
    context.nowMs = nowMs;
    context.leavesNoTrace = reader.noTouch;
    return withDatabase(keyspace, reader.database, () => command.waits!.serve(context));
  }
}
