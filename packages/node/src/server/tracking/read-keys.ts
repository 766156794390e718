/** Which clients may have which keys in their caches, by the clients' ids: those of clients that are gone stay until the key changes. */
import { NameMap } from "../../engine/commands/registry/name-map.ts";
import { OldestEntries } from "../../platform/os/oldest-entries.ts";

const NOBODY: ReadonlySet<number> = new Set();

export class ReadKeys {
  readonly #readers = new NameMap<Set<number>>();
  readonly #oldest = new OldestEntries(this.#readers);
  #itemCount = 0;

  get keyCount(): number {
    return this.#readers.size;
  }

  get itemCount(): number {
    return this.#itemCount;
  }

  add(key: string, clientId: number): void {
    let readers = this.#readers.get(key);
    if (readers === undefined) this.#readers.set(key, (readers = new Set()));
    const before = readers.size;
    readers.add(clientId);
    this.#itemCount += readers.size - before;
  }

  /** Who has read the key; nobody has it from now on. */
  take(key: string): ReadonlySet<number> {
    const readers = this.#readers.get(key);
    if (readers === undefined) return NOBODY;
    this.#readers.delete(key);
    this.#itemCount -= readers.size;
    return readers;
  }

  /** The key that was first read longest ago. */
  oldest(): string | undefined {
    return this.#oldest.key();
  }

  clear(): void {
    this.#readers.clear();
    this.#itemCount = 0;
  }
}
