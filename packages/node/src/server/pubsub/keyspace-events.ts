/** Publishes keyspace notifications (`notify-keyspace-events`) to this node's clients. */
import { EventChannels, KeyEvent } from "../../engine/commands/key-event.ts";
import type { ClientSubscriptions } from "../../security/client/client-view.ts";
import type { Publication } from "../../engine/commands/views/pubsub-view.ts";
import type { ShardsView } from "../../cluster/shards/shards-view.ts";

const PREFIXES = ["__keyspace@", "__keyevent@"];

/** Whether a keyspace event may match these subscriptions. A pattern is judged by its text before the first special character. */
export function mayGetKeyspaceEvents({ channel, pattern }: ClientSubscriptions): boolean {
  const isEvent = (name: string): boolean => PREFIXES.some((prefix) => name.startsWith(prefix));
  const mayMatch = (text: string): boolean => {
    const specialAt = text.search(/[*?[\\]/);
    const isOpen =
      specialAt >= 0 && PREFIXES.some((each) => each.startsWith(text.slice(0, specialAt)));
    return isOpen || isEvent(text);
  };
  return [...channel].some(isEvent) || [...pattern].some(mayMatch);
}

interface KeyspaceEventsPorts {
  /** The enabled events and channels, as bits of `KeyEvent` and `EventChannels`. */
  classes(): number;
  readonly shards: Pick<ShardsView, "slots">;
  deliver(publication: Publication): void;
  missed(): void;
}

export class KeyspaceEvents {
  readonly #ports: KeyspaceEventsPorts;

  constructor(ports: KeyspaceEventsPorts) {
    this.#ports = ports;
  }

  /** `keyEvent` reports the same change. */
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
    const classes = this.#ports.classes();
    if ((classes & kind) === 0) return;
    // The copy of a key that is being moved expires too, but only its owner reports that.
    if (this.#ports.shards.slots.hides(buffer, start, end)) return;
    const key = Buffer.from(buffer.subarray(start, end));
    const name = Buffer.from(event, "latin1");
    if ((classes & EventChannels.Keyspace) !== 0) {
      this.#notify(`__keyspace@${database}__:`, key, name);
    }
    if ((classes & EventChannels.Keyevent) !== 0) {
      this.#notify(`__keyevent@${database}__:`, name, key);
    }
  }

  /** Reports a read that missed the key `buffer[start, end)`. */
  keyMissed(buffer: Uint8Array, start: number, end: number, database: number): void {
    this.keyEvent(buffer, start, end, KeyEvent.Missed, "keymiss", database);
  }

  /** As in Redis, FLUSHALL sends no per-key events. */
  allChanged(): void {
    return undefined;
  }

  /** Changes that arrive in a snapshot send no events. */
  stateReplaced(): void {
    if ((this.#ports.classes() & (EventChannels.Keyspace | EventChannels.Keyevent)) !== 0)
      this.#ports.missed();
  }

  #notify(prefix: string, channel: Buffer, message: Buffer): void {
    this.#ports.deliver({
      isShard: false,
      channel: Buffer.concat([Buffer.from(prefix, "latin1"), channel]),
      message,
    });
  }
}
