/** The imports that are running. See "Imports" in DESIGN.md. */

/** An import that has sent nothing for this long is over. The importer retries for ten minutes during an outage. */
export const IMPORT_IDLE_MS_MAX: number = 15 * 60_000;
export const IMPORTS_MAX = 64;
export const IMPORT_ID_BYTES_MAX = 64;
/** The number of requests that one import can have in flight. */
export const IMPORT_LANES = 8;

export interface RunningImport {
  readonly id: string;
  untilMs: number;
  evictedKeys: number;
  /** The latest sequence number of each lane. It is negative if that request was refused. */
  readonly sequences: number[];
}

export class ImportTable {
  #imports: RunningImport[] = [];

  /** Whether expired keys and fields must be kept at this time. */
  keepsExpired(nowMs: number): boolean {
    return this.#imports.some(({ untilMs }) => untilMs >= nowMs);
  }

  /** Returns the import and extends its life, or returns undefined if it is not running. */
  renew(id: string, nowMs: number): RunningImport | undefined {
    this.#imports = this.#imports.filter(({ untilMs }) => untilMs >= nowMs);
    const running = this.#imports.find((each) => each.id === id);
    if (running !== undefined) running.untilMs = nowMs + IMPORT_IDLE_MS_MAX;
    return running;
  }

  /** Returns false if too many imports are running. */
  begin(id: string, nowMs: number): boolean {
    if (this.renew(id, nowMs) !== undefined) return true;
    if (this.#imports.length === IMPORTS_MAX) return false;
    const sequences = Array.from({ length: IMPORT_LANES }, () => 0);
    this.#imports.push({ id, untilMs: nowMs + IMPORT_IDLE_MS_MAX, evictedKeys: 0, sequences });
    return true;
  }

  end(ended: RunningImport): void {
    this.#imports = this.#imports.filter((each) => each !== ended);
  }

  countEvicted(keys: number): void {
    for (const running of this.#imports) running.evictedKeys += keys;
  }

  /** Null if there is no import. */
  record(): readonly RunningImport[] | null {
    return this.#imports.length === 0 ? null : this.#imports.map(copyOf);
  }

  /** @throws RangeError for a malformed record */
  restore(record: readonly RunningImport[] | null): void {
    const imports = (record ?? []).map(copyOf);
    for (const { id, untilMs, evictedKeys, sequences } of imports) {
      const areNumbers = [untilMs, evictedKeys, ...sequences].every(Number.isFinite);
      if (typeof id === "string" && sequences.length === IMPORT_LANES && areNumbers) continue;
      throw new RangeError("an import is malformed");
    }
    this.#imports = imports;
  }
}

function copyOf({ id, untilMs, evictedKeys, sequences }: RunningImport): RunningImport {
  return { id, untilMs, evictedKeys, sequences: [...sequences] };
}
