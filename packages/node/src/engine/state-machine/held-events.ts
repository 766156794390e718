/** The notifications of a request that may still be rolled back. They reach the listener in order when it commits. */
import type { Journal } from "@ferrite/storage";
import type { KeyEvent } from "../commands/key-event.ts";
import { byteString } from "../resp/byte-strings.ts";

/** Notifies the listener. The key is `key[0, key.length)`. */
export type Deliver = (
  key: Buffer,
  kind: KeyEvent,
  event: string,
  database: number,
  isChange: boolean,
) => void;

interface HeldEvent {
  readonly key: string;
  readonly kind: KeyEvent;
  readonly event: string;
  readonly database: number;
  readonly isChange: boolean;
}

/** The memory of a held event besides its key. */
export const HELD_EVENT_BYTES = 96;

export class HeldEvents {
  readonly #journal: Journal;
  readonly #deliver: Deliver;
  /** Consecutive events share one effect of the journal. */
  #batch: { readonly events: HeldEvent[]; readonly effect: () => void } | null = null;

  constructor(journal: Journal, deliver: Deliver) {
    this.#journal = journal;
    this.#deliver = deliver;
  }

  add(buffer: Uint8Array, start: number, end: number, rest: Omit<HeldEvent, "key">): void {
    if (this.#batch === null || !this.#journal.isLastEffect(this.#batch.effect)) this.#beginBatch();
    const { kind, event, database, isChange } = rest;
    this.#batch!.events.push({
      key: byteString(buffer, start, end),
      kind,
      event,
      database,
      isChange,
    });
  }

  /** Call this when the request has ended, to release the events. */
  forget(): void {
    this.#batch = null;
  }

  #beginBatch(): void {
    const events: HeldEvent[] = [];
    const effect = (): void => {
      for (const { key, kind, event, database, isChange } of events) {
        this.#deliver(Buffer.from(key, "latin1"), kind, event, database, isChange);
      }
    };
    this.#batch = { events, effect };
    this.#journal.afterCommit(effect);
  }
}
