/**
 * The subscriber counts for channels that a script publishes to, as the client's node saw them when it proposed the script. They are part
 * of the record (command-record.ts) below feature level 12, which replicates the counts instead (subscriber-table.ts).
 */
import type { AudienceView, Publication } from "../commands/views/pubsub-view.ts";
import type { Argv } from "../resp/argv.ts";
import type { ApplyListener } from "./apply-listener.ts";
import { AUDIENCE_HEADER_BYTES, audienceEnd, SUBSCRIBED_CHANNEL_BYTES } from "./command-record.ts";

export class Audience implements AudienceView {
  /** Whether the record has published a message that this node does not send. */
  awaitsMessage = false;
  readonly #argv: Argv;
  #buffer: Buffer = EMPTY;
  #start = 0;
  #end = 0;

  /** `argv` is filled with the command's arguments later. */
  constructor(argv: Argv) {
    this.#argv = argv;
  }

  /**
   * Reads the audience mark, the record prefix with these counts, if there is one at `start`. Returns the offset of the
   * command.
   */
  take(buffer: Buffer, start: number, end: number): number {
    const behind = audienceEnd(buffer, start, end);
    this.#buffer = buffer;
    this.#start = start + AUDIENCE_HEADER_BYTES;
    this.#end = behind;
    return behind;
  }

  receivers({ isShard, channel }: Pick<Publication, "isShard" | "channel">): number {
    const buffer = this.#buffer;
    for (let at = this.#start; at < this.#end; at += SUBSCRIBED_CHANNEL_BYTES) {
      if (this.#isArgument(buffer.readUInt32LE(at), channel)) {
        return buffer.readUInt32LE(at + (isShard ? 8 : 4));
      }
    }
    return 0;
  }

  publishedElsewhere(): void {
    this.awaitsMessage = true;
  }

  report(listener: ApplyListener, originKey: string): void {
    this.awaitsMessage = false;
    listener.awaitsMessage?.(originKey);
  }

  #isArgument(index: number, channel: Uint8Array): boolean {
    const { buffer, count, starts, ends } = this.#argv;
    return index < count && buffer.subarray(starts[index], ends[index]).equals(channel);
  }
}

const EMPTY: Buffer = Buffer.alloc(0);
