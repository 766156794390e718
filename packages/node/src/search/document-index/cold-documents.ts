/** The cold documents whose fields one search returns. The search notes them in one run, and reads them in the next. */
import { COLD_READ_NS } from "../../engine/commands/costs.ts";
import type { BudgetView } from "../../engine/commands/views/budget-view.ts";
import type { ColdKeys, ColdLoad } from "../../engine/commands/views/cold-keys.ts";

/** Beyond either limit, a search reads its remaining documents at once, and its budget pays for that. */
export const LOADED_BYTES_MAX: number = 64 * 1024 * 1024;
export const LOADS_MAX = 4;

export class ColdDocuments {
  readonly #cold: ColdKeys;
  readonly #keys = new Set<string>();
  #bytes = 0;
  #hasNoted = false;
  #loads = 0;
  #load: ColdLoad | null = null;

  constructor(cold: ColdKeys) {
    this.#cold = cold;
  }

  /** Whether the running search must skip this document. Its result is then discarded. */
  lacks(key: string, budget: BudgetView | undefined): boolean {
    const bytes = this.#cold.lackingBytes(key);
    if (bytes === 0) return false;
    if (this.#loads < LOADS_MAX && this.#bytes < LOADED_BYTES_MAX && !this.#load?.error) {
      if (!this.#keys.has(key)) this.#bytes += bytes;
      this.#keys.add(key);
      this.#hasNoted = true;
    }
    if (!this.#hasNoted) budget?.require(COLD_READ_NS, 0);
    return this.#hasNoted;
  }

  /** Starts to load the skipped documents. Returns null if there are none. */
  load(): Promise<void> | null {
    if (!this.#hasNoted) return null;
    this.#hasNoted = false;
    this.#loads++;
    return new Promise((resolve) => {
      const earlier = this.#load;
      this.#load = this.#cold.loadKeys(this.#keys, true, resolve);
      earlier?.release();
      if (this.#load === null) resolve();
    });
  }

  release(): void {
    this.#load?.release();
  }
}
