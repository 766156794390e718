/** What a request has done to keys, as somebody hears of it who asked for that. */
import type { KeyHearer } from "../../packages/node/src/engine/state-machine/key-changes.ts";

/** A letter of `notify-keyspace-events` for each class, by its bit in `KeyEvent`. */
const CLASS_LETTERS = "g$lshztdxen";

export interface KeyEvents {
  /** "lpush a", "del a", "del a @1" for one in another database than 0: in the order in which they came. */
  readonly events: readonly string[];
  /** Keys whose values are others now, sorted; "all keys" when all are gone. */
  readonly changed: readonly string[];
}

export const ALL_KEYS = "all keys";

/** Notes what our commands say. Keys are latin1. */
export class HeardNews implements KeyHearer {
  readonly listens = true;
  /** Classes of events that are wanted, by their letters. */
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

  /** What has come since the last call. */
  take(): KeyEvents {
    const news = { events: this.#events, changed: [...this.#changed].toSorted() };
    this.#events = [];
    this.#changed = new Set();
    return news;
  }
}

export function eventText(event: string, key: string, database: number): string {
  return `${event} ${key}${database === 0 ? "" : ` @${database}`}`;
}

function textOf(buffer: Uint8Array, start: number, end: number): string {
  return Buffer.from(buffer.subarray(start, end)).toString("latin1");
}
