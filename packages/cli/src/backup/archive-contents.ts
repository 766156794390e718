/** Tells the archiver where a group's log can resume. */
import { namedBackups, namedParts, type NamedPart } from "./backup-names.ts";
import type { StoredFile } from "./backup-store.ts";

/** One group's files in a folder. They show where the log can resume, and whether it has a base backup. */
export class ArchiveContents {
  /** The name of the backup from which a restore would start. */
  readonly newest: string | null;
  /** The indexes of the backups, ascending. */
  readonly #backups: readonly number[];
  readonly #parts: readonly NamedPart[];

  constructor(backups: readonly number[], parts: readonly NamedPart[], newest: string | null) {
    this.newest = newest;
    this.#backups = backups.toSorted((left, right) => left - right);
    this.#parts = parts;
  }

  /** The names of the first shard's files have all that is needed. */
  static ofFirstShard(files: readonly StoredFile[], clusterId: string): ArchiveContents {
    const cluster = clusterId.slice(0, 8);
    const backups = namedBackups(files).filter((backup) => backup.cluster === cluster);
    const parts = namedParts(files, cluster).filter(({ shardId }) => shardId === 0);
    return new ArchiveContents(
      backups.map(({ index }) => index),
      parts,
      backups.at(-1)?.name ?? null,
    );
  }

  /** Indexes after which the log can resume, best first: the end of the archived log, then each later backup. */
  get ends(): readonly number[] {
    if (this.#parts.length === 0) return this.#backups;
    const end = this.#parts.reduce((highest, { last }) => Math.max(highest, last), 0);
    return [end, ...this.#backups.filter((index) => index > end)];
  }

  /**
   * Returns null if a backup leads to `after` without a gap in the log. Otherwise returns the lowest index that a new
   * backup needs.
   */
  lackingBackup(after: number): number | null {
    let begin = after;
    for (const { first, last } of this.#parts.toReversed()) {
      if (last >= begin) begin = Math.min(begin, first - 1);
    }
    return this.#backups.some((index) => index >= begin) ? null : begin;
  }
}
