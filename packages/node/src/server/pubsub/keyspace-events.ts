/** What happens to keys on this node, as messages to its clients (notify-keyspace-events). */
import { EventChannels, KeyEvent } from "../../engine/commands/key-event.ts";
import type { Publication } from "../../engine/commands/views/pubsub-view.ts";
import type { ShardsView } from "../../engine/commands/views/shards-view.ts";

export class KeyspaceEvents {
  /** Which are told, and how: bits of KeyEvent and EventChannels. */
  readonly #classes: () => number;
  readonly #shards: Pick<ShardsView, "slots">;
  readonly #deliver: (publication: Publication) => void;

  constructor(
    classes: () => number,
    shards: Pick<ShardsView, "slots">,
    deliver: (publication: Publication) => void,
  ) {
    this.#shards = shards;
    this.#classes = classes;
    this.#deliver = deliver;
  }

  /** There is an event for it. */
  keyChanged(): void {
    return undefined;
  }

  keyEvent(
    buffer: Uint8Array,
    start: number,
    end: number,
    kind: KeyEvent,
    event: string,
    database: number,
  ): void {
    const classes = this.#classes();
    if ((classes & kind) === 0) return;
    // The copy of a key that is being moved expires too, but only its owner reports that.
    if (this.#shards.slots.hides(buffer, start, end)) return;
    const key = Buffer.from(buffer.subarray(start, end));
    const name = Buffer.from(event, "latin1");
    if ((classes & EventChannels.Keyspace) !== 0) {
      this.#tell(`__keyspace@${database}__:`, key, name);
    }
    if ((classes & EventChannels.Keyevent) !== 0) {
      this.#tell(`__keyevent@${database}__:`, name, key);
    }
  }

  /** A read has not found the key `buffer[start, end)`. */
  keyMissed(buffer: Uint8Array, start: number, end: number, database: number): void {
    this.keyEvent(buffer, start, end, KeyEvent.Missed, "keymiss", database);
  }

  /** FLUSHALL has no event for each key, in Redis either. */
  allChanged(): void {
    return undefined;
  }

  /** What has changed on the way there happened elsewhere. */
  stateReplaced(): void {
    return undefined;
  }

  #tell(prefix: string, channel: Buffer, message: Buffer): void {
    this.#deliver({
      isShard: false,
      channel: Buffer.concat([Buffer.from(prefix, "latin1"), channel]),
      message,
    });
  }
}
