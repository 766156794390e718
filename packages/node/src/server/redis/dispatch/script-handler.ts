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
import type { ClientStream } from "../client/client-stream.ts";
import { outOfMemory, runCommand, type ConnectionContext } from "./command-runner.ts";
import type { Reading } from "./expiring-keys.ts";
import { loggedRenames } from "./record-marks.ts";
import { TAKEN } from "./outcomes.ts";
import type { Pipeline } from "./pipeline.ts";
import { ScriptOutput } from "./script-output.ts";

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
    const { pubsub, replica } = this.#parts.client.host.view;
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
