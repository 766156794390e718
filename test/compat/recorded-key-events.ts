/** The keyspace events and invalidations that a request causes. */
import type { KeyChangeListener } from "../../packages/node/src/engine/state-machine/key-changes.ts";

/** A letter of `notify-keyspace-events` for each class, by its bit in `KeyEvent`. */
const CLASS_LETTERS = "g$lshztdxen";

export interface KeyEvents {
  /** Events in order, such as "lpush a", or "del a @1" outside database 0. */
  readonly events: readonly string[];
  /** The changed keys, sorted, or "all keys" after a flush. */
  readonly changed: readonly string[];
}

export const ALL_KEYS = "all keys";

/** Records the key changes that Ferrite's commands report. Keys are latin1. */
export class RecordedKeyEvents implements KeyChangeListener {
  readonly listens = true;
  /** The letters of the event classes to record. */
  classes: string = CLASS_LETTERS;
  #events: string[] = [];
  #changed = new Set<string>();

  keyChanged(buffer: Uint8Array, start: number, end: number): void {
    this.#changed.add(textOf(buffer, start, end));
  }

  keyEvent(
    buffer: Uint8Array,
    start: number,
    end: number,
    kind: number,
    event: string,
    database: number,
  ): void {
    const letter = CLASS_LETTERS[Math.log2(kind)];
    if (!this.classes.includes(letter)) return;
    this.#events.push(eventText(event, textOf(buffer, start, end), database));
  }

  allChanged(): void {
    this.#changed.add(ALL_KEYS);
  }

  stateReplaced(): void {
    this.allChanged();
  }

  /** Returns and clears the recorded changes. */
  take(): KeyEvents {
    const recorded = { events: this.#events, changed: [...this.#changed].toSorted() };
    this.#events = [];
    this.#changed = new Set();
    return recorded;
  }
}

export function eventText(event: string, key: string, database: number): string {
  return `${event} ${key}${database === 0 ? "" : ` @${database}`}`;
}

function textOf(buffer: Uint8Array, start: number, end: number): string {
  return Buffer.from(buffer.subarray(start, end)).toString("latin1");
}
