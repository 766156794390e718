/** The costs of the commands in a transaction. */
import { selectedDatabase } from "../../commands/arguments/database.ts";
import type { KeyContext, RunnableCommand } from "../../commands/command.ts";
import { basicCost } from "../../commands/costs.ts";
import { OverBudget, type Cost } from "../../commands/views/budget-view.ts";
import { Argv } from "../../resp/argv.ts";
import { ownMemoryError } from "../errors.ts";
import { TransactionReader } from "../transaction-record.ts";
import type { WriteLookup } from "../write-client.ts";
import { Budget } from "./budget.ts";

const reader = new TransactionReader();
const argv = new Argv();

/** INFO, PUBLISH and the like touch no key. */
const serverCost: Cost = (estimate) => estimate.work(5000);

export function costOf(command: RunnableCommand | null): Cost {
  if (command === null) return basicCost;
  return command.kind === "read" || command.kind === "write" ? command.cost : serverCost;
}

/** Charges a command of a transaction that only the client's node runs. @throws OverBudget */
export function admitRead(
  budget: Budget,
  command: RunnableCommand | null,
  context: KeyContext,
): void {
  try {
    budget.admit(costOf(command), context.argv, context.nowMs);
  } catch (error) {
    throw ownMemoryError("a read in a transaction", error) ?? error;
  }
  budget.release();
}

/**
 * The reply to EXEC if the valid transaction in `record[start, end)` is over budget, or null. It estimates a transaction that cannot be
 * rolled back: one that only reads, or one in a log before release 0.4.0.
 */
export function transactionRefusal(
  { budget, keyspace, nowMs }: KeyContext,
  commands: Pick<WriteLookup, "lookup">,
  record: Buffer,
  start: number,
  end: number,
): string | null {
  if (!(budget instanceof Budget)) return null;
  const { database } = keyspace;
  reader.open(record, start, end);
  try {
    budget.admitTransaction(end - start, argv, nowMs, () => {
      if (!reader.nextCommand(argv)) return null;
      const command = commands.lookup(argv);
      if (command?.kind === "edge") keyspace.database = selectedDatabase(argv) ?? keyspace.database;
      return costOf(command);
    });
    return null;
  } catch (error) {
    if (!(error instanceof OverBudget)) throw error;
    return `EXECABORT Transaction discarded because of: ${error.message}`;
  } finally {
    keyspace.database = database;
  }
}
