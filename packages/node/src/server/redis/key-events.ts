/**
 * Distributes key changes to WATCH, tracking and keyspace notifications. Each listener is registered only while it has clients, so without
 * any, a write costs one check.
 */
import type { KeyChangeListener, MessageListener } from "../../engine/state-machine/key-changes.ts";

export type KeyListener = Partial<Omit<KeyChangeListener, "listens" | "messages">>;

export class KeyEvents implements KeyChangeListener {
  messages: MessageListener | undefined;
  /** Copied on write, so a listener that unregisters during a notification does not make others miss it. */
  #listeners: readonly KeyListener[] = [];

  get listens(): boolean {
    return this.#listeners.length > 0;
  }

  wantsDetails(): boolean {
    for (const listener of this.#listeners) if (listener.wantsDetails?.() === true) return true;
    return false;
  }

  listen(listener: KeyListener): void {
    if (!this.#listeners.includes(listener)) this.#listeners = [...this.#listeners, listener];
  }

  leave(listener: KeyListener): void {
    this.#listeners = this.#listeners.filter((other) => other !== listener);
  }

  readonly keyChanged: KeyChangeListener["keyChanged"] = (buffer, start, end, kind, database) => {
    for (const listener of this.#listeners)
      listener.keyChanged?.(buffer, start, end, kind, database);
  };

  // eslint-disable-next-line max-params -- on the hot path: no objects.
  readonly keyEvent: KeyChangeListener["keyEvent"] = (
    buffer,
    start,
    end,
    kind,
    event,
    database,
    fields,
  ) => {
    for (const listener of this.#listeners) {
      listener.keyEvent?.(buffer, start, end, kind, event, database, fields);
    }
  };

  readonly keyOverdue: Required<KeyChangeListener>["keyOverdue"] = (
    buffer,
    start,
    end,
    fields,
    database,
  ) => {
    for (const listener of this.#listeners)
      listener.keyOverdue?.(buffer, start, end, fields, database);
  };

  allChanged(database: number | null): void {
    for (const listener of this.#listeners) listener.allChanged?.(database);
  }

  stateReplaced(): void {
    for (const listener of this.#listeners) listener.stateReplaced?.();
  }
}
