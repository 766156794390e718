import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { countRun, recordFailure } from "./command-runner.ts";
import type { User, Verdict } from "@ferrite/acl";
import type {
  ScriptRequester,
  ScriptLogLevel,
  ScriptOutlet,
  ScriptsView,
} from "../../../engine/commands/views/scripts-view.ts";
import type { Publication } from "../../../engine/commands/views/pubsub-view.ts";
import { codeOf } from "../../monitoring/statistics.ts";

/** The most characters of a script's log message. */
const LOGGED_TEXT_MAX = 1024;
/** The most denials per script that reach ACL LOG and the audit log. Further ones are only counted, as a script can cause millions. */
const DENIALS_REPORTED_MAX = 16;
const LEVELS = { debug: "debug", verbose: "debug", notice: "info", warning: "warn" } as const;

/** Supplies the user of a client's scripts, and handles their side effects: log messages, publications and statistics. */
export class ScriptOutput implements ScriptRequester, ScriptOutlet {
  readonly outlet: ScriptOutlet = this;
  readonly #client: ClientStream;
  /** The audited commands of the running script, and whether each was recorded as successful. */
  readonly #auditedCommands: Map<RunnableCommand, boolean> = new Map();
  /** The arguments of the running script. */
  #denials = 0;
  /**
   * The keys that the running script has read for a client with NOLOOP. The script's writes are reported at its commit, where they would
   * silently end the tracking of a key that it has read after writing it.
   */
  #readKeys: Set<string> | undefined;
  /** The last error of one of the script's commands. It is counted late, so that it counts only once if the script returns it. */
  #lastErrorText: string | null = null;

  constructor(client: ClientStream) {
    this.#client = client;
  }

  get userId(): number {
    return this.#client.userId;
  }

  get scripts(): ScriptsView {
    return this.#client.host.replica.scripts;
  }

  get renames(): string {
    return this.#client.host.table.renames;
  }

  began(argv: Argv): void {
    // V8 makes a new table even for an empty one.
    if (this.#auditedCommands.size > 0) this.#auditedCommands.clear();
    this.#denials = 0;
    const { watch, replica } = this.#client.host;
    this.#client.scriptGrowth.began(replica.keyspace.dataBytes);
    if (this.#client.repeats.isNew() && watch.monitors.size > 0)
      watch.showScript(argv, this.#client);
  }

  /** Counts a command of the script like a separate call. */
  called(argv: Argv, errorText: string | null, database: number): void {
    const { audited, statistics, table, tracking, watch, counters } = this.#client.host;
    const command = table.own.lookup(argv);
    if (command === null) return;
    if (this.#client.tracking !== null && command.flags.includes("readonly")) {
      const read = this.#client.tracking.isNoLoop ? (this.#readKeys ??= new Set()) : undefined;
      tracking.ran(this.#client, command, argv, read);
    }
    const isAudited = audited.has(command) && this.#isChange(command, errorText === null);
    if (!this.#client.repeats.isNew()) return;
    if (isAudited) {
      countRun(this.#client, command);
      if (errorText !== null) recordFailure(this.#client, command, codeOf(errorText));
    } else counters.commandsProcessed++;
    const counts = statistics.of(command);
    counts.calls++;
    if (errorText !== null) {
      counts.failedCalls++;
      this.#failed(errorText);
    }
    if (watch.monitors.size > 0) watch.show(command, argv, this.#client, database);
  }

  /** A script can repeat a command thousands of times. Only the first call is audited, and the first success if that call failed. */
  #isChange(command: RunnableCommand, isDone: boolean): boolean {
    const wasDone = this.#auditedCommands.get(command);
    if (wasDone === true || wasDone === isDone) return false;
    this.#auditedCommands.set(command, isDone);
    return true;
  }

  refused(argv: Argv, errorText: string): void {
    if (!this.#client.repeats.isNew()) return;
    this.#failed(errorText);
    const { statistics, table } = this.#client.host;
    const command = table.own.resolve(argv);
    if (command !== null && command.kind !== "container") statistics.of(command).rejectedCalls++;
  }

  denied(argv: Argv, user: User, verdict: Verdict, text: string): void {
    if (!this.#client.repeats.isNew()) return;
    const { guard, table } = this.#client.host;
    const command = this.#denials++ < DENIALS_REPORTED_MAX ? table.own.lookup(argv) : null;
    if (command === null) guard.countDenial(verdict);
    else guard.deniedInScript({ verdict, command, user, text }, argv, this.#client);
  }

  ended(passesErrorOn: boolean): void {
    const { tracking, replica } = this.#client.host;
    const { keyspace } = replica;
    this.#client.scriptGrowth.ended(keyspace.dataBytes);
    const read = this.#readKeys;
    this.#readKeys = undefined;
    if (read !== undefined && keyspace.journal.holdsEffects)
      keyspace.journal.afterCommit(() => tracking.renew(this.#client, read));
    if (passesErrorOn) this.#lastErrorText = null;
    else this.#failed(null);
  }

  /** This is the only client text in the server log. The script's author chose to log it. */
  logged(level: ScriptLogLevel, text: string): void {
    const { host, id, repeats } = this.#client;
    if (!repeats.isNew()) return;
    const said = text.slice(0, LOGGED_TEXT_MAX);
    host.logger[LEVELS[level]]({ client: id, said }, "a script logged a message");
  }

  published(publication: Publication): void {
    const { logger, pubsub } = this.#client.host;
    const bytes = publication.channel.length + publication.message.length;
    if (bytes > pubsub.publicationBytesMax) {
      logger.warn(
        { bytes },
        "a script published a message that is too large to replicate: its subscribers are closed",
      );
      return pubsub.discard(publication);
    }
    pubsub.deliver(publication);
    pubsub.relay(publication, null);
  }

  #failed(errorText: string | null): void {
    const before = this.#lastErrorText;
    if (before !== null) this.#client.host.statistics.countError(codeOf(before));
    this.#lastErrorText = errorText;
  }
}
