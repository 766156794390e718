/**
 * Runs commands in apply: whether one may run at this place in the log, and that nothing it does stops the others. Whatever brings a
 * command here (a record, a transaction, a script) puts its arguments and where it answers into the context.
 */
import type { Keyspace } from "@ferrite/storage";
import type { WriteCommand } from "../commands/command.ts";
import { isFull, KEYSPACE_FULL } from "../commands/memory-refusals.ts";
import type { Reply } from "../resp/reply.ts";
import type { ApplyContext } from "./apply-context.ts";
import type { ApplyListener } from "./apply-listener.ts";
import type { BatchReader } from "./batch.ts";
import { ownMemoryError } from "./errors.ts";
import type { Waiter } from "./waiter.ts";
import type { Asker, WriteCheck } from "./write-check.ts";
import type { WriteClient, WriteLookup } from "./write-client.ts";
import { OverBudget } from "../commands/views/budget-view.ts";
import type { UnnamedKeysView } from "../commands/views/unnamed-keys-view.ts";
import type { ShardState } from "../shards/shard-state.ts";
import { admitWrite, refuseSlot } from "./slot-check.ts";

export interface CommandsInApplyParts {
  readonly keyspace: Keyspace;
  readonly commands: WriteLookup;
  readonly check: WriteCheck;
  readonly shards: ShardState;
  /** At the record that is applied now: it says who asks. */
  readonly reader: BatchReader;
  /** Whether commands that need room get none in a full keyspace. */
  refusesWhenFull(): boolean;
}

export class CommandsInApply {
  readonly #parts: CommandsInApplyParts;

  constructor(parts: CommandsInApplyParts) {
    this.#parts = parts;
  }

  /** Runs the command of `context.argv`, which is the current record, and answers it in `context.reply`. */
  run(context: ApplyContext, listener: ApplyListener, client: WriteClient | undefined): void {
    const { commands, reader } = this.#parts;
    const command = commands.lookupWrite(context.argv);
    context.budget?.begin();
    // Only a peer of another version, or one that lies, can bring this into the log.
    if (command === null) context.reply.error("ERR unknown write command in the log");
    else this.runWrite(command, context, listener, client, reader);
  }

  /** The same for one that was found already. `asker` says whose rights count. */
  runWrite(
    command: WriteCommand,
    context: ApplyContext,
    listener: ApplyListener,
    client: WriteClient | undefined,
    asker: Asker,
  ): void {
    const { keyspace, check, shards } = this.#parts;
    const { argv, reply, nowMs, budget } = context;
    context.userId = asker.recordUserId;
    context.client = client;
    context.unnamedKeys =
      command.keySpecs.length === 0 ? unnamedKeysOf(command, context, check) : undefined;
    const refusal = check.refusal(asker, nowMs, command, argv);
    if (refusal !== null) {
      client?.writeDenied?.(command, refusal);
      reply.error(refusal);
      return;
    }
    const misplaced = shards.isSharded
      ? admitWrite(shards, command, argv, keyspace.database)
      : null;
    if (misplaced !== null) return refuseSlot(misplaced, reply, client, this.#parts.reader);
    keyspace.makeRoom();
    // The edge refuses these too; here it is exact, whatever was on its way.
    if (isFull(keyspace) && command.flags.includes("denyoom") && this.#parts.refusesWhenFull()) {
      reply.error(KEYSPACE_FULL);
      return;
    }
    try {
      budget?.admit(command.cost, argv, nowMs);
      command.run(context);
      budget?.settle();
      client?.writeRan?.(command, argv);
    } catch (error) {
      budget?.release();
      threw(command, error, reply, listener);
    }
  }

  /** What a node puts right by itself: nobody's rights count, and what it brings was there a moment ago. False if its slot has moved. */
  runForNode(command: WriteCommand, context: ApplyContext, listener: ApplyListener): boolean {
    const { keyspace, shards } = this.#parts;
    if (shards.isSharded && admitWrite(shards, command, context.argv, keyspace.database) !== null) {
      return false;
    }
    keyspace.makeRoom();
    try {
      command.run(context);
    } catch (error) {
      threw(command, error, context.reply, listener);
    }
    return true;
  }

  /** Serves somebody who has waited; his request is that of `context`. */
  serve(
    context: ApplyContext,
    { userId, aclRevision }: Waiter,
    { command, index }: { readonly command: WriteCommand; readonly index: number },
    listener: ApplyListener,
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
    try {
      budget?.begin();
      budget?.admit(command.cost, argv, nowMs);
      command.waits!.serve(context, index);
    } catch (error) {
      threw(command, error, reply, listener);
    }
  }
}

function unnamedKeysOf(
  command: WriteCommand,
  { changes, client, userId }: ApplyContext,
  check: WriteCheck,
): UnnamedKeysView {
  return {
    refusal: (prefixes, access) => {
      const refusal = check.prefixRefusal(userId, command, prefixes, access);
      if (refusal !== null) client?.writeDenied?.(command, refusal);
      return refusal;
    },
    changed: (key, kind, event) => changes.changed(key, 0, key.length, kind, event),
  };
}

/** @throws ReplicaError when it is the trouble of this node alone */
function threw(
  { name }: WriteCommand,
  error: unknown,
  reply: Reply,
  listener: ApplyListener,
): void {
  if (error instanceof OverBudget) return reply.error(error.replyText);
  const own = ownMemoryError(name, error);
  if (own !== null) throw own;
  listener.commandThrew(name, error);
  reply.error("ERR internal error while the command ran");
  // A part of the answer may be out, and a part of the write done.
  reply.breakOff?.();
}
