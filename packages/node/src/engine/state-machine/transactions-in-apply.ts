/**
 * Applies EXEC. The commands run with nothing between them, or not at all if a watched key has changed. That verdict depends only on
 * replicated state: the change stamps and whether the keys exist.
 */
import { selectedDatabase } from "../commands/arguments/database.ts";
import { lateDenialText } from "../commands/denial.ts";
import { AWAITED_VALUES } from "../commands/views/cold-keys.ts";
import { isPublish } from "../commands/views/pubsub-view.ts";
import type { Argv } from "../resp/argv.ts";
import type { ApplyContext } from "./apply-context.ts";
import { UNDONE, type Ending } from "./atomic-requests.ts";
import { TransactionReader } from "./transaction-record.ts";
import type { WriteClient } from "./write-client.ts";
import { admitRead, transactionRefusal } from "./budget/budget.ts";
import { deliversInApply, rollsBack } from "../replay/level-rules.ts";
import { refuseSlot, slotOfTransaction, slotRefusal } from "./slot-check.ts";
import type { ReplicatedState } from "./replicated-state.ts";
import { SilentReply } from "../resp/reply.ts";

export type TransactionsInApplyParts = Pick<
  ReplicatedState,
  "keyspace" | "changes" | "table" | "commands" | "check" | "atomic" | "shards" | "reader"
>;

export class TransactionsInApply {
  readonly #parts: TransactionsInApplyParts;
  readonly #transaction: TransactionReader = new TransactionReader();
  readonly #silent: SilentReply = new SilentReply();
  /** The user who queued the commands, and the ACL revision under which they were authorized. */
  readonly #asker = { recordUserId: 0, aclRevision: 0, denialText: lateDenialText };

  constructor(parts: TransactionsInApplyParts) {
    this.#parts = parts;
  }

  /** Runs the current record and replies to `context.reply`. The caller selects database 0 afterwards. */
  run(context: ApplyContext, client: WriteClient | undefined): void {
    const { keyspace, reader, table, shards } = this.#parts;
    const { buffer, recordStart, recordEnd } = reader;
    const { reply, nowMs } = context;
    const transaction = this.#transaction;
    const asker = this.#asker;
    if (!transaction.open(buffer, recordStart, recordEnd)) {
      return reply.error("ERR Protocol error: the record is not a transaction");
    }
    if (shards.isSharded) {
      const slot = slotOfTransaction(table, buffer, recordStart, recordEnd);
      const misplaced = slotRefusal(shards, slot);
      if (misplaced !== null) return refuseSlot(misplaced, reply, client, reader);
    }
    if (this.#hasWatchedKeyChanged(nowMs)) return reply.nullArray();
    asker.recordUserId = reader.recordUserId;
    asker.aclRevision = transaction.aclRevision;
    keyspace.database = transaction.database;
    context.versionMark = transaction.versionMark;
    context.renames = transaction.renames;
    context.lacksMemory = transaction.lacksMemory;
    if (rollsBack(context.featureLevel)) return this.#runAtomically(context, client);
    const refusal = transactionRefusal(context, table, buffer, recordStart, recordEnd);
    if (refusal !== null) return reply.error(refusal);
    this.#runCommands(context, client);
  }

  #runAtomically(context: ApplyContext, client: WriteClient | undefined): void {
    const refusal =
      client?.rehearsesTransaction === true
        ? (this.#rehearse(context) ?? this.#runOnce(context, client, "certain"))
        : this.#runOnce(context, client, "commit");
    if (refusal === null) return;
    const reason = refusal.replace(/^(?:ERR|OOM) /, "");
    context.reply.error(`EXECABORT Transaction discarded because of: ${reason}${UNDONE}`);
  }

  #runOnce(context: ApplyContext, client: WriteClient | undefined, ending: Ending): string | null {
    const { atomic, reader } = this.#parts;
    context.budget!.beginTransaction(reader.recordEnd - reader.recordStart);
    return atomic.run(context, () => this.#runCommands(context, client), ending);
  }

  /** Runs the transaction as the other nodes do, and undoes it. Returns the error reply if it was stopped. */
  #rehearse(context: ApplyContext): string | null {
    const { keyspace, reader } = this.#parts;
    const { reply } = context;
    context.reply = this.#silent;
    const refusal = this.#runOnce(context, undefined, "discard");
    context.reply = reply;
    this.#transaction.open(reader.buffer, reader.recordStart, reader.recordEnd);
    keyspace.database = this.#transaction.database;
    return refusal;
  }

  #runCommands(context: ApplyContext, client: WriteClient | undefined): void {
    const { keyspace, table, commands } = this.#parts;
    const { reply, argv, nowMs, budget } = context;
    const transaction = this.#transaction;
    const asker = this.#asker;
    reply.array(transaction.count);
    let hasRead = false;
    for (let left = transaction.count; left > 0; left--) {
      if (!transaction.nextCommand(argv)) {
        reply.error("ERR Protocol error: the record is not a command");
        continue;
      }
      const command = table.lookupWrite(argv);
      if (command === null) {
        // All nodes charge a read, so that a later write cannot delete what the client has failed to get.
        const other = table.lookup(argv);
        if (keyspace.journal.isOpen) admitRead(budget!, other, context);
        const selected = selectedDatabase(argv);
        if (selected !== null && this.#isAllowed(argv, nowMs)) keyspace.database = selected;
        if (other !== null && isPublish(other))
          this.#publish(context, other.name === "spublish", client !== undefined);
        // The reply does not depend on replicated state alone, so only the client's node runs the command.
        client?.runInTransaction?.(argv, nowMs, hasRead ? "next" : "first");
        // A read that lacks a cold value ends without a reply instead of throwing.
        if (this.#parts.atomic.diskWait?.hasMissed === true) throw AWAITED_VALUES;
        hasRead ||= client !== undefined && other?.kind === "read";
        continue;
      }
      client?.writeInTransaction?.(command);
      commands.runWrite(command, context, client, asker);
    }
  }

  #publish({ argv, featureLevel, nowMs }: ApplyContext, isShard: boolean, isOwn: boolean): void {
    if (!deliversInApply(featureLevel) || !this.#isAllowed(argv, nowMs)) return;
    const publication = { isShard, channel: argv.bytes(1), message: argv.bytes(2) };
    this.#parts.changes.published(publication, isOwn);
  }

  /** Whether the user may run this command. The client's node checks it too, and reaches the same verdict. */
  #isAllowed(argv: Argv, nowMs: number): boolean {
    const { check, table } = this.#parts;
    const command = table.resolve(argv);
    return command !== null && check.refusal(this.#asker, nowMs, command, argv) === null;
  }

  /** Whether a watched key was modified or has expired. */
  #hasWatchedKeyChanged(nowMs: number): boolean {
    const { keyspace, reader } = this.#parts;
    const { stamps } = this.#parts.changes;
    const transaction = this.#transaction;
    const { buffer } = reader;
    while (transaction.nextWatched()) {
      const { keyStart, keyEnd, keyWasThere, keyDatabase, changes } = transaction;
      if (stamps.hasChangedSince(changes, buffer, keyStart, keyEnd, keyDatabase)) return true;
      keyspace.database = keyDatabase;
      if ((keyspace.find(buffer, keyStart, keyEnd, nowMs) !== 0) !== keyWasThere) return true;
    }
    return false;
  }
}
