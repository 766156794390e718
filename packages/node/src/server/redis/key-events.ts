/**
 * Who on this node wants to know which keys change: clients that watch or cache keys, that wait for them, or are told of events.
 * Each part of the server that has such clients listens for as long as it has some. When nobody does, a write costs one look.
 */
import type { KeyEvent } from "../../engine/commands/key-event.ts";
import type { KeyHearer } from "../../engine/state-machine/key-changes.ts";

/** What is heard of keys; see KeyHearer. */
export type KeyListener = Omit<KeyHearer, "listens">;

export class KeyEvents implements KeyHearer {
  /** Never changed in place: who stops listening while it is told does not keep the others from being told. */
  #listeners: readonly KeyListener[] = [];

  get listens(): boolean {
    return this.#listeners.length > 0;
  }

  /** `listener` is told from now on. */
  listen(listener: KeyListener): void {
    if (!this.#listeners.includes(listener)) this.#listeners = [...this.#listeners, listener];
  }

  /** `listener` has nobody left who wants to know. */
  leave(listener: KeyListener): void {
    this.#listeners = this.#listeners.filter((other) => other !== listener);
  }

  keyChanged(
    buffer: Uint8Array,
    start: number,
    end: number,
    kind: KeyEvent,
    database: number,
  ): void {
    for (const listener of this.#listeners) listener.keyChanged(buffer, start, end, kind, database);
  }

  keyEvent(
    buffer: Uint8Array,
    start: number,
    end: number,
    kind: KeyEvent,
    event: string,
    database: number,
  ): void {
    for (const listener of this.#listeners) {
      listener.keyEvent(buffer, start, end, kind, event, database);
    }
  }

  keyOverdue(
    buffer: Uint8Array,
    start: number,
    end: number,
    fields: number,
    database: number,
  ): void {
    for (const listener of this.#listeners)
      listener.keyOverdue?.(buffer, start, end, fields, database);
  }

  allChanged(database: number | null): void {
    for (const listener of this.#listeners) listener.allChanged(database);
  }

  stateReplaced(): void {
    for (const listener of this.#listeners) listener.stateReplaced();
  }
}
