/** Routes scripts. A read-only script that this node has cached runs locally as a read. All others go through the log. */
import type { WriteCommand, RunnableCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import { LEVEL_0_4 } from "../../../engine/feature-level.ts";
import {
  withAudience,
  withoutMemory,
  type SubscribedChannel,
} from "../../../engine/state-machine/command-record.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { runCommand, countRun, recordFailure, type ConnectionContext } from "./command-runner.ts";
import { outOfMemory } from "./refusals.ts";
import type { Reading } from "./read-confirmation.ts";
import { loggedRenames } from "./record-marks.ts";
import { TAKEN } from "./outcomes.ts";
import type { Pipeline } from "./pipeline.ts";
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
    const { user } = this.#client.access;
    if (user === null) throw new Error("invariant: nobody runs no script");
    return user.id;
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
    if (this.#client.repeats.isNew() && watch.monitors.count > 0)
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
    if (watch.monitors.count > 0) watch.show(command, argv, this.#client, database);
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
    // Relay the message after the script's writes, if any. A read-only script may run outside the log.
    pubsub.relay(publication, null);
  }

  #failed(errorText: string | null): void {
    const before = this.#lastErrorText;
    if (before !== null) this.#client.host.statistics.errorCounts.count(codeOf(before));
    this.#lastErrorText = errorText;
  }
}

const KINDS = ["channel", "pattern", "shard"] as const;
/** The index after the command name, the script and the number of keys. */
const FIRST_ARGUMENT = 3;
const CHANNEL_ARGUMENTS_MAX = 64;
/** Limits the work, because each argument is matched against every subscribed pattern while other clients wait. */
const COMPARISONS_MAX = 1024;
const CHANNEL_BYTES_MAX = 512;

export interface ScriptHandlerParts {
  readonly client: ClientStream;
  readonly context: ConnectionContext;
  readonly pipeline: Pipeline;
  /** Returns null if a linearizable read of this size may run now, an error if it cannot run, or the outcome for which it waits. */
  confirmation(sizeBytes: number, reading: Reading): string | number | null;
}

export class ScriptHandler {
  readonly #parts: ScriptHandlerParts;
  readonly #scriptOutput: ScriptOutput;

  constructor(parts: ScriptHandlerParts) {
    this.#parts = parts;
    this.#scriptOutput = new ScriptOutput(parts.client);
  }

  /** Returns an outcome (outcomes.ts), an error, or null if the script is to be submitted as an ordinary write. */
  take(command: WriteCommand, argv: Argv, sizeBytes: number): number | string | null {
    const { client, context, pipeline } = this.#parts;
    // After pending writes, going through the log takes no longer than waiting for them.
    const asRead = pipeline.isEmpty ? command.asRead!(argv, this.#scriptOutput) : null;
    if (asRead === null) {
      const lacksMemory = outOfMemory(client.host) !== null;
      const channels = this.#subscribedChannels(argv);
      const renames = loggedRenames(client);
      if (!lacksMemory && channels.length === 0 && renames === null) return null;
      if (command.grows !== undefined) pipeline.expectGrowth(command, argv);
      const sent = encodeMultibulk(argv);
      const request = renames === null ? sent : Buffer.concat([renames, sent]);
      const record = channels.length === 0 ? request : withAudience(channels, request);
      return pipeline.submitMarked(command, lacksMemory ? withoutMemory(record) : record);
    }
    const refusal = client.confirmsReads
      ? this.#parts.confirmation(sizeBytes, { command, argv })
      : null;
    if (refusal !== null) return refusal;
    runCommand(context, command, argv, asRead);
    return TAKEN;
  }

  /** Finds the arguments that name channels with local subscribers, so that PUBLISH in the script can return their number. */
  #subscribedChannels(argv: Argv): readonly SubscribedChannel[] {
    const { pubsub, replica } = this.#parts.client.host;
    if (KINDS.every((kind) => pubsub.size(kind) === 0)) return [];
    // From this level on, the counts are replicated.
    if (replica.membership.featureLevel() >= LEVEL_0_4) return [];
    const heard: SubscribedChannel[] = [];
    const affordable = Math.floor(COMPARISONS_MAX / Math.max(pubsub.size("pattern"), 1));
    const end = Math.min(argv.count, FIRST_ARGUMENT + Math.min(CHANNEL_ARGUMENTS_MAX, affordable));
    for (let argument = FIRST_ARGUMENT; argument < end; argument++) {
      if (argv.length(argument) > CHANNEL_BYTES_MAX) continue;
      const channel = argv.bytes(argument);
      const receivers = pubsub.receivers({ isShard: false, channel });
      const shardReceivers = pubsub.receivers({ isShard: true, channel });
      if (receivers + shardReceivers > 0) heard.push({ argument, receivers, shardReceivers });
    }
    return heard;
  }
}
