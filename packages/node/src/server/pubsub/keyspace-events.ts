/** Keyspace notifications. */
import type { ShardsView } from "../../cluster/shards/shards-view.ts";
import { ALL_CHANNELS, DETAILS, EventChannels, KeyEvent } from "../../engine/commands/key-event.ts";
import type { Publication } from "../../engine/commands/views/pubsub-view.ts";
import { byteString } from "../../engine/resp/byte-strings.ts";
import type { KeyChangeListener } from "../../engine/state-machine/key-changes.ts";
import type { ClientSubscriptions } from "../../security/client/client-view.ts";

const PREFIXES = ["__keyspace@", "__keyevent@", "__subkeyspace", "__subkeyevent@"];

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

/** Publishes keyspace notifications (`notify-keyspace-events`) to this node's clients. */
export class KeyspaceEvents {
  readonly #ports: KeyspaceEventsPorts;

  constructor(ports: KeyspaceEventsPorts) {
    this.#ports = ports;
  }

  // eslint-disable-next-line max-params -- on the hot path: no objects.
  readonly keyEvent: KeyChangeListener["keyEvent"] = (
    buffer,
    start,
    end,
    kind,
    event,
    database,
    fields = [],
  ) => {
    const classes = this.#ports.classes();
    if ((classes & kind) === 0) return;
    // The copy of a key that is being moved expires too, but only its owner reports that.
    if (this.#ports.shards.slots.hides(buffer, start, end)) return;
    const key = byteString(buffer, start, end);
    const notify = (channels: number, family: string, name: string, message: string): void => {
      if ((classes & channels) === 0) return;
      const channel = Buffer.from(`__${family}@${database}__:${name}`, "latin1");
      this.#ports.deliver({ isShard: false, channel, message: Buffer.from(message, "latin1") });
    };
    notify(EventChannels.Keyspace, "keyspace", key, event);
    notify(EventChannels.Keyevent, "keyevent", event, key);
    if (fields.length === 0) return;
    const names = fields.map(withLength).join(",");
    notify(EventChannels.Subkeyspace, "subkeyspace", key, `${event}|${names}`);
    notify(EventChannels.Subkeyevent, "subkeyevent", event, `${withLength(key)}|${names}`);
    // A line break separates the key from the field, so Redis omits this for a key that has one.
    if ((classes & EventChannels.SubkeyspaceItem) !== 0 && !key.includes("\n"))
      for (const field of fields)
        notify(EventChannels.SubkeyspaceItem, "subkeyspaceitem", `${key}\n${field}`, event);
    notify(EventChannels.SubkeyspaceEvent, "subkeyspaceevent", `${event}|${key}`, names);
  };

  wantsDetails(): boolean {
    return (this.#ports.classes() & DETAILS) !== 0;
  }

  /** Reports a read that missed the key `buffer[start, end)`. */
  keyMissed(buffer: Uint8Array, start: number, end: number, database: number): void {
    this.keyEvent(buffer, start, end, KeyEvent.Missed, "keymiss", database);
  }

  /** Changes that arrive in a snapshot send no events. As in Redis, neither does FLUSHALL. */
  stateReplaced(): void {
    if ((this.#ports.classes() & ALL_CHANNELS) !== 0) this.#ports.missed();
  }
}

function withLength(name: string): string {
  return `${name.length}:${name}`;
}
