/**
 * Which backups `--keep` removes. Some are taken before their time: at each start of the program, and where the log has a gap.
 * These must not push out those of the days before, or a bad hour would leave nothing but backups of that hour.
 */
import type { NamedBackup } from "./backup-names.ts";

export interface Retention {
  readonly keep: number;
  /** Of `--every`; null: nobody has said how often they are meant to be taken. */
  readonly everyMs: number | null;
}

/** One that is on time may be earlier by so much of the interval, and by the second that its name leaves out. */
const EARLY_SHARE = 0.1;
const SECOND_MS = 1000;

/** Of the backups of one cluster, oldest first. The newest `keep` stay, and one less than that of those that were on time. */
export function outdatedBackups(
  backups: readonly NamedBackup[],
  { keep, everyMs }: Retention,
): readonly NamedBackup[] {
  const apartMsMin = everyMs === null ? 0 : everyMs * (1 - EARLY_SHARE) - SECOND_MS;
  const onTime: NamedBackup[] = [];
  for (const backup of backups) {
    const isEarly = backup.timeMs - (onTime.at(-1)?.timeMs ?? -Infinity) < apartMsMin;
    if (!isEarly) onTime.push(backup);
  }
  const kept = new Set([...backups.slice(-keep), ...onTime.toReversed().slice(0, keep - 1)]);
  return backups.filter((backup) => !kept.has(backup));
}
