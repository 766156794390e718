/** Estimates a whole transaction before its first command runs, in apply or, if it only reads, on the node of its client. */
import { selectedDatabase } from "../../commands/arguments/database.ts";
import type { KeyContext, RunnableCommand } from "../../commands/command.ts";
import { basicCost } from "../../commands/costs.ts";
import { OverBudget, type Cost } from "../../commands/views/budget-view.ts";
import { BUDGET_LEVEL } from "../../feature-level.ts";
import { Argv } from "../../resp/argv.ts";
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

/** The reply to EXEC if the valid transaction in `record[start, end)` is over budget, or null. */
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
      if (command?.kind === "edge")
        keyspace.database = selectedDatabase(argv, BUDGET_LEVEL) ?? keyspace.database;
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
