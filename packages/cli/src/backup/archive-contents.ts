/** What a folder has of one cluster, by the names of its files: where the log can go on, and whether that has a backup to stand on. */
import { namedBackups } from "./backup-names.ts";
import type { StoredFile } from "./backup-store.ts";
import { namedParts, type NamedPart } from "./log-names.ts";

export class ArchiveContents {
  /** The name of the backup from which a restore would begin. */
  readonly newest: string | null;
  /** Their indexes, rising. */
  readonly #backups: readonly number[];
  readonly #parts: readonly NamedPart[];

  constructor(files: readonly StoredFile[], clusterId: string) {
    const cluster = clusterId.slice(0, 8);
    const backups = namedBackups(files).filter((backup) => backup.cluster === cluster);
    this.newest = backups.at(-1)?.name ?? null;
    this.#backups = backups.map(({ index }) => index).toSorted((left, right) => left - right);
    this.#parts = namedParts(files, cluster);
  }

  /** Indexes behind which the log can go on, the best first: its own end, then that of each later backup. */
  get ends(): readonly number[] {
    if (this.#parts.length === 0) return this.#backups;
    const end = this.#parts.reduce((highest, { last }) => Math.max(highest, last), 0);
    return [end, ...this.#backups.filter((index) => index > end)];
  }

  /** Null when the log behind `after` has a backup, with no gap between. Else the lowest index of one that would do. */
  lackingBackup(after: number): number | null {
    let begin = after;
    for (const { first, last } of this.#parts.toReversed()) {
      if (last >= begin) begin = Math.min(begin, first - 1);
    }
    return this.#backups.some((index) => index >= begin) ? null : begin;
  }
}
