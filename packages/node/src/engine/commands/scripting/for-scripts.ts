import type { RunnableCommand, TransactionCommand } from "../command.ts";
import { FEATURE_LEVEL_MAX } from "../../feature-level.ts";
import { hasRedis8Options } from "../../replay/level-rules.ts";

/** Whether scripts may call this command, regardless of ACLs. */
export function isForScripts(
  command: RunnableCommand,
  featureLevel: number = FEATURE_LEVEL_MAX,
): command is Exclude<RunnableCommand, TransactionCommand> {
  if (command.flags.includes("noscript")) return false;
  // Release 0.1.0 refused BLMPOP and BZMPOP only after it had parsed their timeout.
  if (!hasRedis8Options(featureLevel) && isBlockingPop(command) && !command.name.endsWith("mpop"))
    return false;
  if (command.isNodeSpecific === true) return false;
  if (command.kind === "edge") return command.runInScript !== undefined;
  return command.kind !== "transaction";
}

export function isBlockingPop({ group, flags }: RunnableCommand): boolean {
  return (group === "list" || group === "sorted-set") && flags.includes("blocking");
}
