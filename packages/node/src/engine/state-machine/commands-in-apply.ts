/**
 * Runs a command in apply. It checks that the command may run at this log position, and contains its exceptions so that later commands
 * still run. The caller puts the arguments and the reply into the context.
 */
import type { WriteCommand } from "../commands/command.ts";
import { isImportCommand } from "../commands/import.ts";
import { isFull, KEYSPACE_FULL } from "../commands/memory-refusals.ts";
import type { ApplyContext } from "./apply-context.ts";
import type { ApplyListener } from "./apply-listener.ts";
import { RequestStopped, UNDONE } from "./atomic-requests.ts";
import { rollsBack } from "../replay/level-rules.ts";
import type { ClusterSettings } from "./cluster-settings.ts";
import { ownMemoryError } from "./errors.ts";
import { mayReadCold } from "./needed-values.ts";
import type { Waiter } from "./waiting-clients.ts";
import type { Asker } from "./write-check.ts";
import type { WriteClient } from "./write-client.ts";
import { OverBudget } from "../commands/views/budget-view.ts";
import type { UnnamedKeysView } from "../commands/views/unnamed-keys-view.ts";
import type { Budget } from "./budget/budget.ts";
import { admitKeys, admitWrite, refuseSlot } from "./slot-check.ts";
import { applyImport, type ImportsInApplyParts } from "./imports-in-apply.ts";

const READ_ONLY = "READONLY the cluster accepts no writes, because its setting read-only is yes";

export interface CommandsInApplyParts extends ImportsInApplyParts {
  readonly settings: Pick<ClusterSettings, "current" | "quotas">;
  readonly listener: ApplyListener;
  readonly budget: Budget;
  /** Whether `denyoom` commands are rejected when the keyspace is full. */
  readonly refusesWhenFull: boolean;
}

export class CommandsInApply {
  readonly #parts: CommandsInApplyParts;

  constructor(parts: CommandsInApplyParts) {
    this.#parts = parts;
  }

  /** Runs the current record's command from `context.argv` and replies to `context.reply`. */
  run(context: ApplyContext, client: WriteClient | undefined): void {
    const { table, reader } = this.#parts;
    const command = table.lookupWrite(context.argv);
    context.budget?.begin();
    // Only a peer of another version, or a faulty one, can put this into the log.
    if (command === null) context.reply.error("ERR unknown write command in the log");
    else if (isImportCommand(command)) this.#runImport(command, context, client);
    else if (this.#mayStopMidway(command, context)) this.#runAtomically(command, context, client);
    else this.runWrite(command, context, client, reader);
  }

  #runImport(command: WriteCommand, context: ApplyContext, client: WriteClient | undefined): void {
    context.client = client;
    applyImport(this.#parts, command, context, (imported) =>
      this.runWrite(imported, context, undefined, this.#parts.reader),
    );
    client?.writeRan?.(command, context.argv);
  }

  /** Other commands are refused before they change anything, and read nothing from disk. */
  #mayStopMidway(command: WriteCommand, context: ApplyContext): boolean {
    if (command.group === "scripting") return rollsBack(context.featureLevel);
    return this.#parts.atomic.hasColdData && mayReadCold(context.keyspace, command, context.argv);
  }

  #runAtomically(
    command: WriteCommand,
    context: ApplyContext,
    client: WriteClient | undefined,
  ): void {
    const { atomic, reader } = this.#parts;
    const refusal = atomic.run(context, () => this.runWrite(command, context, client, reader));
    if (refusal === null) return;
    // A plain command gives the same reply as it does without the journal.
    context.reply.error(command.group === "scripting" ? refusal + UNDONE : refusal);
    client?.writeRan?.(command, context.argv);
  }

  /** Runs a command that has been looked up already, with the permissions of `asker`. If the journal is open, a command that
   * Ferrite refuses or stops throws instead of replying, so that the whole request is undone. */
  runWrite(
    command: WriteCommand,
    context: ApplyContext,
    client: WriteClient | undefined,
    asker: Asker,
  ): void {
    const { keyspace, check, shards, settings } = this.#parts;
    const { argv, reply, nowMs, budget } = context;
    context.userId = asker.recordUserId;
    context.client = client;
    context.unnamedKeys =
      command.keySpecs.length === 0 ? unnamedKeysOf(command, context, this.#parts) : undefined;
    const refusal = check.refusal(asker, nowMs, command, argv);
    if (refusal !== null) {
      client?.writeDenied?.(command, refusal);
      return reply.error(refusal);
    }
    const misplaced = shards.isSharded
      ? admitWrite(shards, command, argv, keyspace.database)
      : null;
    if (misplaced !== null) return refuseSlot(misplaced, reply, client, this.#parts.reader);
    if (settings.current.isReadOnly === "yes") return reply.error(READ_ONLY);
    keyspace.makeRoom();
    // The client's node checks this too, but cannot account for writes in flight.
    if (isFull(keyspace) && command.flags.includes("denyoom") && this.#parts.refusesWhenFull) {
      if (keyspace.journal.isOpen) throw new RequestStopped(KEYSPACE_FULL);
      return reply.error(KEYSPACE_FULL);
    }
    try {
      budget?.admit(command.cost, argv, nowMs);
      if (settings.quotas.all.length > 0) this.#checkQuotas(command, context);
      command.run(context);
      context.effects?.ran(command, context);
      budget?.settle();
      client?.writeRan?.(command, argv);
    } catch (error) {
      budget?.release();
      if (keyspace.journal.isOpen) throw stopFor(command, error, this.#parts.listener);
      threw(command, error, context, this.#parts.listener);
    }
  }

  /** @throws OverBudget */
  #checkQuotas(command: WriteCommand, context: ApplyContext): void {
    const { quotas } = this.#parts.settings;
    const refusal = command.flags.includes("denyoom")
      ? (quotas.fullRefusal(command, context) ??
        quotas.excessRefusal(command, context, context.budget!.storedBytes))
      : quotas.transferRefusal(command, context);
    if (refusal !== null) throw refusal;
  }

  /**
   * Runs a node's own write that puts back elements popped for a blocked client that had disconnected. There is no ACL
   * check. Returns false if the slot has moved.
   */
  runForNode(command: WriteCommand, context: ApplyContext): boolean {
    const { keyspace, shards } = this.#parts;
    if (shards.isSharded && admitWrite(shards, command, context.argv, keyspace.database) !== null) {
      return false;
    }
    this.#parts.atomic.runStep(context, () => {
      keyspace.makeRoom();
      try {
        command.run(context);
        context.effects?.ran(command, context);
      } catch (error) {
        threw(command, error, context, this.#parts.listener);
      }
    });
    return true;
  }

  /** Serves a blocked client, whose request must be in `context.argv`. */
  serve(
    context: ApplyContext,
    { userId, aclRevision }: Waiter,
    { command, index }: { readonly command: WriteCommand; readonly index: number },
  ): void {
    const { keyspace, check, shards } = this.#parts;
    const { argv, reply, nowMs, budget } = context;
    const refusal = check.refusal({ recordUserId: userId, aclRevision }, nowMs, command, argv);
    if (refusal !== null) return reply.error(refusal);
    const misplaced = shards.isSharded
      ? admitWrite(shards, command, argv, keyspace.database)
      : null;
    if (misplaced !== null) return refuseSlot(misplaced, reply, undefined, this.#parts.reader);
    keyspace.makeRoom();
    if (isFull(keyspace) && command.flags.includes("denyoom")) return reply.error(KEYSPACE_FULL);
    const { budget: shared } = this.#parts;
    const { user, overruns } = shared;
    shared.user = check.user(userId);
    shared.overruns = 0;
    try {
      budget?.begin();
      budget?.admit(command.cost, argv, nowMs);
      if (this.#parts.settings.quotas.all.length > 0) this.#checkQuotas(command, context);
      command.waits!.serve(context, index);
      context.effects?.ran(command, context);
      context.effects?.endRequest();
    } catch (error) {
      threw(command, error, context, this.#parts.listener);
    } finally {
      shared.user = user;
      shared.overruns = overruns;
      shared.hasOverrun = false;
    }
  }
}

function unnamedKeysOf(
  command: WriteCommand,
  { changes, client, userId }: ApplyContext,
  { check, shards }: CommandsInApplyParts,
): UnnamedKeysView {
  return {
    writable: () => check.writableKeys(userId, command),
    mayRun: (name) => check.mayRun(userId, name),
    admitSlots: (keys) => !shards.isSharded || admitKeys(shards, keys),
    refusal: (prefixes, access) => {
      const refusal = check.prefixRefusal(userId, command, prefixes, access);
      if (refusal !== null) client?.writeDenied?.(command, refusal);
      return refusal;
    },
    changed: (key, kind, event) => changes.changed(key, 0, key.length, kind, event),
  };
}

const INTERNAL_ERROR = "ERR internal error while the command ran";

/** The error with which a command's exception ends its request. */
function stopFor({ name }: WriteCommand, error: unknown, listener: ApplyListener): Error {
  if (error instanceof OverBudget || error instanceof RequestStopped) return error;
  const own = ownMemoryError(name, error);
  if (own !== null) return own;
  listener.commandThrew(name, error);
  return new RequestStopped(INTERNAL_ERROR);
}

/** @throws ReplicaError if the failure is local to this node */
function threw(
  { name }: WriteCommand,
  error: unknown,
  { reply, changes }: ApplyContext,
  listener: ApplyListener,
): void {
  if (error instanceof OverBudget) return reply.error(error.replyText);
  const own = ownMemoryError(name, error);
  if (own !== null) throw own;
  listener.commandThrew(name, error);
  reply.error(INTERNAL_ERROR);
  // Part of the reply may already be written, and part of the write applied.
  reply.breakOff?.();
  changes.endFeed();
}
