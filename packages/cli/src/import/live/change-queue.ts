/** The changes of all primaries that wait to be copied. Each key is queued once, however often it changes. */
import { keyId, takeKeys, type DatabaseKey } from "../key-scan.ts";

/** With this many queued keys, reading pauses and the source must buffer its writes. */
export const CHANGED_KEYS_MAX = 1_000_000;

export class ChangeQueue {
  /** The FUNCTION commands of the source, in order. The consumer removes those that it runs. */
  readonly libraryCommands: (readonly Buffer[])[] = [];
  /** Names that the source has used for index aliases. The consumer removes those that it looks up. */
  readonly aliasNames: string[] = [];
  hasIndexChanges = false;
  /** The number of writes that the primaries have reported. */
  writeCount = 0;
  /** The time of each key's first change, in that order. */
  readonly #changed = new Map<string, number>();
  #step = Promise.withResolvers<void>();

  get size(): number {
    return this.#changed.size;
  }

  get isFull(): boolean {
    return this.#changed.size >= CHANGED_KEYS_MAX;
  }

  /** When the oldest change was queued, or Infinity. */
  get oldestMs(): number {
    return this.#changed.values().next().value ?? Infinity;
  }

  add(key: DatabaseKey): void {
    const id = keyId(key);
    if (!this.#changed.has(id)) this.#changed.set(id, performance.now());
  }

  /** Removes and returns up to `countMax` keys, in the order of their first change. */
  take(countMax: number): readonly DatabaseKey[] {
    const keys = takeKeys(this.#changed, countMax);
    if (keys.length > 0) this.signal();
    return keys;
  }

  /** Resolves when a command has arrived, keys were taken or the links were checked. */
  get progress(): Promise<void> {
    return this.#step.promise;
  }

  signal(): void {
    const step = this.#step;
    this.#step = Promise.withResolvers();
    step.resolve();
  }
}
