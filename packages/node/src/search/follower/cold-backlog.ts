/** The keys that an index has yet to read because their values are on disk. They are loaded in groups, in the background. */
import type { ColdKeys, ColdLoad } from "../../engine/commands/views/cold-keys.ts";
import type { EventLoop } from "../../platform/os/event-loop.ts";

export const GROUP_KEYS_MAX = 128;
const GROUP_BYTES_MAX = 4 * 1024 * 1024;
/** An index never omits a value that cannot be read. It stays behind, and tries again after this long. */
export const RETRY_MS = 1000;

export class ColdBacklog {
  readonly keys: Set<string> = new Set();
  readonly #cold: ColdKeys | undefined;
  readonly #loop: EventLoop;
  readonly #resume: () => void;
  #bytes = 0;
  #load: ColdLoad | null = null;

  /** `resume` is called when `takeLoaded` may succeed. */
  constructor(cold: ColdKeys | undefined, loop: EventLoop, resume: () => void) {
    this.#cold = cold;
    this.#loop = loop;
    this.#resume = resume;
  }

  /** Whether the owner should add no further keys. */
  get isFull(): boolean {
    return (
      this.#load !== null || this.keys.size >= GROUP_KEYS_MAX || this.#bytes >= GROUP_BYTES_MAX
    );
  }

  /** Returns false, without adding the key, if its value can be read now. */
  add(key: string): boolean {
    const bytes = this.#cold?.lackingBytes(key) ?? 0;
    if (bytes === 0) return false;
    this.keys.add(key);
    this.#bytes += bytes;
    return true;
  }

  /** Returns a key whose value is in memory. Otherwise it returns null, and loads the values of any keys that are left. */
  takeLoaded(): string | null {
    if (this.#load?.isDone === false) return null;
    for (const key of this.keys) {
      if (this.#cold!.lackingBytes(key) > 0) continue;
      this.keys.delete(key);
      return key;
    }
    if (this.keys.size > 0 && this.#load?.error) return null;
    this.#load?.release();
    this.#bytes = 0;
    this.#load = this.#cold?.loadKeys(this.keys, false, () => this.#loaded()) ?? null;
    return null;
  }

  clear(): void {
    this.keys.clear();
    this.#load?.release();
    this.#load = null;
    this.#bytes = 0;
  }

  #loaded(): void {
    const load = this.#load!;
    this.#resume();
    if (load.error === null) return;
    this.#loop.after(RETRY_MS, () => {
      if (this.#load !== load) return;
      load.release();
      this.#load = null;
      this.#resume();
    });
  }
}
