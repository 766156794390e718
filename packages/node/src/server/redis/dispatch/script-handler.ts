/** Routes scripts. A read-only script that this node has cached runs locally as a read. All others go through the log. */
import type { WriteCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import { withoutMemory } from "../../../engine/state-machine/command-record.ts";
import { runCommand, loggedRenames } from "./command-runner.ts";
import { outOfMemory } from "./refusals.ts";
import { TAKEN } from "./outcomes.ts";
import type { DispatchParts } from "./transaction-handler.ts";

/** Returns an outcome (outcomes.ts), an error, or null if the script is to be submitted as an ordinary write. */
export function takeScript(
  parts: DispatchParts,
  command: WriteCommand,
  argv: Argv,
  sizeBytes: number,
): number | string | null {
  const { client, context, pipeline } = parts;
  // After pending writes, going through the log takes no longer than waiting for them.
  const asRead = pipeline.isEmpty ? command.asRead!(argv, pipeline.scriptOutlet) : null;
  if (asRead === null) {
    const lacksMemory = outOfMemory(client.host) !== null;
    const renames = loggedRenames(client);
    if (!lacksMemory && renames === null) return null;
    if (command.grows !== undefined) pipeline.expectGrowth(command, argv);
    const sent = encodeMultibulk(argv);
    const record = renames === null ? sent : Buffer.concat([renames, sent]);
    return pipeline.submitMarked(command, lacksMemory ? withoutMemory(record) : record);
  }
  const refusal = client.confirmsReads ? parts.confirmation(sizeBytes, { command, argv }) : null;
  if (refusal !== null) return refusal;
  runCommand(context, command, argv, asRead);
  return TAKEN;
}
