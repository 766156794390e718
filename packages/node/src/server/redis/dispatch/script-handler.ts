/**
 * What becomes of a request for a script. One that changes nothing runs here, as reads do, once this node knows the script; all others go to
 * the log.
 */
import type { WriteCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { encodeMultibulk } from "../../../engine/resp/multibulk.ts";
import { CORRECTIONS_LEVEL } from "../../../engine/feature-level.ts";
import {
  withAudience,
  withoutMemory,
  type HeardChannel,
} from "../../../engine/state-machine/command-record.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { outOfMemory, runCommand, type ConnectionContext } from "./command-runner.ts";
import type { Reading } from "./expiring-keys.ts";
import { TAKEN } from "./outcomes.ts";
import type { Pipeline } from "./pipeline.ts";
import { ScriptOutput } from "./script-output.ts";

const KINDS = ["channel", "pattern", "shard"] as const;
/** Behind the command, the script and the number of keys. */
const FIRST_ARGUMENT = 3;
const CHANNEL_ARGUMENTS_MAX = 64;
/** Each argument is compared with every pattern that somebody listens to, and whoever else is served waits for that. */
const COMPARISONS_MAX = 1024;
const CHANNEL_BYTES_MAX = 512;

export interface ScriptHandlerParts {
  readonly client: ClientStream;
  readonly context: ConnectionContext;
  readonly pipeline: Pipeline;
  /** Null when a linearizable read that is so long may run now; an error text when it can not; else why it stays. */
  confirmation(sizeBytes: number, reading: Reading): string | number | null;
}

export class ScriptHandler {
  readonly #parts: ScriptHandlerParts;
  readonly #scriptOutput: ScriptOutput;

  constructor(parts: ScriptHandlerParts) {
    this.#parts = parts;
    this.#scriptOutput = new ScriptOutput(parts.client);
  }

  /** Takes a request, or says why it has to stay (outcomes.ts); null: it goes the way of all writes. */
  take(command: WriteCommand, argv: Argv, sizeBytes: number): number | string | null {
    const { client, context, pipeline } = this.#parts;
    // Behind unanswered writes it takes no longer than they do.
    const asRead = pipeline.isEmpty ? command.asRead!(argv, this.#scriptOutput) : null;
    if (asRead === null) {
      const lacksMemory = outOfMemory(client.host) !== null;
      const channels = this.#heardChannels(argv);
      if (!lacksMemory && channels.length === 0) return null;
      if (command.grows !== undefined) pipeline.expectGrowth(command, argv);
      const request = encodeMultibulk(argv);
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

  /** The arguments that clients of this node listen to: what the script can tell of those whom it publishes to. */
  #heardChannels(argv: Argv): readonly HeardChannel[] {
    const { pubsub, replica } = this.#parts.client.host.view;
    if (KINDS.every((kind) => pubsub.size(kind) === 0)) return [];
    // Members of the version before can not read it.
    if (replica.membership.featureLevel() < CORRECTIONS_LEVEL) return [];
    const heard: HeardChannel[] = [];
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
