import type { User, Verdict } from "@ferrite/acl";
import type {
  ScriptAsker,
  ScriptLogLevel,
  ScriptOutlet,
  ScriptsView,
} from "../../../engine/commands/views/scripts-view.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { Publication } from "../../../engine/commands/views/pubsub-view.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { countRun, recordFailure } from "./command-runner.ts";
import { codeOf } from "../monitoring/statistics.ts";
import { REDIS_7_2 } from "../../../engine/resp/redis-versions.ts";

/** Characters of a text that a script logs. */
const LOGGED_TEXT_MAX = 1024;
/** Denials of one script that ACL LOG and the audit trail are told; more are only counted. It can bring about millions. */
const DENIALS_TOLD_MAX = 16;
const LEVELS = { debug: "debug", verbose: "debug", notice: "info", warning: "warn" } as const;

/** For whom a client's scripts run, and where they speak to others: in the log of this node, and to who listens to channels. */
export class ScriptOutput implements ScriptAsker, ScriptOutlet {
  readonly outlet: ScriptOutlet = this;
  readonly #client: ClientStream;
  /** Dangerous commands of the script that runs, which the audit trail has, and whether it has them as done. */
  readonly #inTrail: Map<RunnableCommand, boolean> = new Map();
  /** Of the script that runs. */
  #callerArgv: Argv | null = null;
  #keyCount = 0;
  #denials = 0;
  /** Of one of its commands. It counts later: should the script answer with it, it counts as that answer. */
  #lastErrorText: string | null = null;

  constructor(client: ClientStream) {
    this.#client = client;
  }

  get userId(): number {
    const { user } = this.#client.access;
    if (user === null) throw new Error("invariant: nobody runs no script");
    return user.id;
  }

  get scripts(): ScriptsView {
    return this.#client.host.view.replica.scripts;
  }

  began(argv: Argv, keyCount: number): void {
    // V8 makes a new table even for an empty one.
    if (this.#inTrail.size > 0) this.#inTrail.clear();
    this.#callerArgv = argv;
    this.#keyCount = keyCount;
    this.#denials = 0;
    const { view, watch } = this.#client.host;
    this.#client.scriptGrowth.began(view.replica.keyspace.dataBytes);
    if (watch.monitors.count > 0) watch.showScript(argv, this.#client);
  }

  /** It counts as if it had come alone. */
  called(argv: Argv, errorText: string | null, database: number): void {
    const { audited, statistics, table, tracking, view, watch } = this.#client.host;
    const command = table.own.lookup(argv);
    if (command === null) return;
    if (this.#client.tracking !== null && command.flags.includes("readonly")) {
      if (this.#client.redisVersion >= REDIS_7_2) tracking.ran(this.#client, command, argv);
      else tracking.scriptHasRead(this.#client, this.#callerArgv!, this.#keyCount);
    }
    if (audited.has(command) && this.#isNews(command, errorText === null)) {
      countRun(this.#client, command);
      if (errorText !== null) recordFailure(this.#client, command, codeOf(errorText));
    } else view.counters.commandsProcessed++;
    const counts = statistics.of(command);
    counts.calls++;
    if (errorText !== null) {
      counts.failedCalls++;
      this.#failed(errorText);
    }
    if (watch.monitors.count > 0) watch.show(command, argv, this.#client, database);
  }

  /** A script can give a command thousands of times. The trail has the first, and the first that is done if that one has failed. */
  #isNews(command: RunnableCommand, isDone: boolean): boolean {
    const wasDone = this.#inTrail.get(command);
    if (wasDone === true || wasDone === isDone) return false;
    this.#inTrail.set(command, isDone);
    return true;
  }

  refused(argv: Argv, errorText: string): void {
    this.#failed(errorText);
    const { statistics, table } = this.#client.host;
    const command = table.own.resolve(argv);
    if (command !== null && command.kind !== "container") statistics.of(command).rejectedCalls++;
  }

  denied(argv: Argv, user: User, verdict: Verdict, text: string): void {
    const { guard, table } = this.#client.host;
    const command = this.#denials++ < DENIALS_TOLD_MAX ? table.own.lookup(argv) : null;
    if (command === null) guard.countDenial(verdict);
    else guard.deniedInScript({ verdict, command, user, text }, argv, this.#client);
  }

  ended(passesErrorOn: boolean): void {
    this.#client.scriptGrowth.ended(this.#client.host.view.replica.keyspace.dataBytes);
    if (passesErrorOn) this.#lastErrorText = null;
    else this.#failed(null);
  }

  /** The one text of clients that the log has: who wrote the script has chosen it for that. */
  logged(level: ScriptLogLevel, text: string): void {
    const { host, id } = this.#client;
    const said = text.slice(0, LOGGED_TEXT_MAX);
    host.logger[LEVELS[level]]({ client: id, said }, "a script logged a message");
  }

  published(publication: Publication): void {
    const { view, logger } = this.#client.host;
    const { pubsub } = view;
    const bytes = publication.channel.length + publication.message.length;
    if (bytes > pubsub.publicationBytesMax) {
      logger.warn(
        { bytes },
        "a script published a message that is too large to replicate: no subscriber receives it",
      );
      return;
    }
    pubsub.deliver(publication);
    // Behind what the script has written, where it has: one that only reads may run outside of the log.
    pubsub.relay(publication, null, () => undefined);
  }

  #failed(errorText: string | null): void {
    const before = this.#lastErrorText;
    if (before !== null) this.#client.host.statistics.errorCounts.count(codeOf(before));
    this.#lastErrorText = errorText;
  }
}
