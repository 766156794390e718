/** Routes scripts. A read-only script that this node has cached runs locally as a read. All others go through the log. */
import type { WriteCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import { LEVEL_0_4 } from "../../../engine/feature-level.ts";
import {
  withAudience,
  withoutMemory,
  type SubscribedChannel,
} from "../../../engine/state-machine/command-record.ts";
import { runCommand, loggedRenames } from "./command-runner.ts";
import { outOfMemory } from "./refusals.ts";
import { TAKEN } from "./outcomes.ts";
import type { DispatchParts } from "./transaction-handler.ts";
import { KINDS } from "../../pubsub/subscriptions.ts";
import type { ConnectionHost } from "../client/connection-host.ts";

/** The index after the command name, the script and the number of keys. */
const FIRST_ARGUMENT = 3;
const CHANNEL_ARGUMENTS_MAX = 64;
/** Limits the work, because each argument is matched against every subscribed pattern while other clients wait. */
const COMPARISONS_MAX = 1024;
const CHANNEL_BYTES_MAX = 512;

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
    const channels = subscribedChannels(client.host, argv);
    const renames = loggedRenames(client);
    if (!lacksMemory && channels.length === 0 && renames === null) return null;
    if (command.grows !== undefined) pipeline.expectGrowth(command, argv);
    const sent = encodeMultibulk(argv);
    const request = renames === null ? sent : Buffer.concat([renames, sent]);
    const record = channels.length === 0 ? request : withAudience(channels, request);
    return pipeline.submitMarked(command, lacksMemory ? withoutMemory(record) : record);
  }
  const refusal = client.confirmsReads ? parts.confirmation(sizeBytes, { command, argv }) : null;
  if (refusal !== null) return refusal;
  runCommand(context, command, argv, asRead);
  return TAKEN;
}

/** Finds the arguments that name channels with local subscribers, so that PUBLISH in the script can return their number. */
function subscribedChannels(
  { pubsub, replica }: ConnectionHost,
  argv: Argv,
): readonly SubscribedChannel[] {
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
