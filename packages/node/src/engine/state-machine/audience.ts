/**
 * Who listens to what a script publishes, as the node of its client knew it when the script went on its way: the record says it
 * (command-record.ts), so that all nodes answer the same.
 */
import type { Publication } from "../commands/views/pubsub-view.ts";
import type { AudienceView } from "../commands/views/scripts-view.ts";
import type { Argv } from "../resp/argv.ts";
import { AUDIENCE_HEADER_BYTES, audienceEnd, HEARD_CHANNEL_BYTES } from "./command-record.ts";

export class Audience implements AudienceView {
  readonly #argv: Argv;
  #buffer: Buffer = EMPTY;
  #start = 0;
  #end = 0;

  /** `argv`: will have the arguments of the command. */
  constructor(argv: Argv) {
    this.#argv = argv;
  }

  /** Takes what stands at `start`, if anything does. Returns where the command begins. */
  take(buffer: Buffer, start: number, end: number): number {
    const behind = audienceEnd(buffer, start, end);
    this.#buffer = buffer;
    this.#start = start + AUDIENCE_HEADER_BYTES;
    this.#end = behind;
    return behind;
  }

  receivers({ isShard, channel }: Pick<Publication, "isShard" | "channel">): number {
    const buffer = this.#buffer;
    for (let at = this.#start; at < this.#end; at += HEARD_CHANNEL_BYTES) {
      if (this.#isArgument(buffer.readUInt32LE(at), channel)) {
        return buffer.readUInt32LE(at + (isShard ? 8 : 4));
      }
    }
    return 0;
  }

  #isArgument(index: number, channel: Uint8Array): boolean {
    const { buffer, count, starts, ends } = this.#argv;
    return index < count && buffer.subarray(starts[index], ends[index]).equals(channel);
  }
}

const EMPTY: Buffer = Buffer.alloc(0);
