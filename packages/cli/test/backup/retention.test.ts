/** Which backups `--keep` retains, depending on when they were taken. */
import { expect, it } from "vitest";
import { backupName, namedBackups } from "../../src/backup/backup-names.ts";
import { outdatedBackups } from "../../src/backup/take-backup.ts";

const HOUR_MS = 3_600_000;
const FIRST_MS = Date.UTC(2026, 11, 31, 23, 59, 58);

/**
 * Simulates a backup at each of the given times (in hours), pruning with `--keep 3` after each. Returns the times of the remaining
 * backups.
 */
function retained(hours: readonly number[], everyHours: number | null): readonly number[] {
  const retention = { keep: 3, everyMs: everyHours === null ? null : everyHours * HOUR_MS };
  const names = hours.map((hour, at) => backupName("0123abcd", at, FIRST_MS + hour * HOUR_MS));
  const stored = new Set<string>();
  for (const name of names) {
    stored.add(name);
    const backups = namedBackups([...stored].map((each) => ({ name: each, sizeBytes: 1 })));
    for (const outdated of outdatedBackups(backups, retention)) stored.delete(outdated.name);
  }
  return hours.filter((_, at) => stored.has(names[at]));
}

const WITH_BURST = [0, 24, 48, 50, 50.1, 50.2, 50.3, 50.4];

it("--keep 3 retains the three newest daily backups, even if they are slightly off schedule", () => {
  expect(retained([0, 24, 47.5, 72, 95], 24)).toEqual([47.5, 72, 95]);
});

it("a burst of unscheduled backups displaces only the oldest of three daily backups", () => {
  expect(retained(WITH_BURST, 24)).toEqual([24, 48, 50.2, 50.3, 50.4]);
});

it("a burst of unscheduled backups is deleted once three newer daily backups exist", () => {
  expect(retained([...WITH_BURST, 74.4, 98.4, 122.4], 24)).toEqual([74.4, 98.4, 122.4]);
});

it("with hourly backups on a daily schedule, --keep 3 retains the three newest backups and two that are about a day apart", () => {
  const hours = Array.from({ length: 100 }, (_, hour) => hour);
  expect(retained(hours, 24)).toEqual([66, 88, 97, 98, 99]);
});

it("without --every, --keep retains the newest backups regardless of their spacing", () => {
  expect(retained(WITH_BURST, null)).toEqual([50.2, 50.3, 50.4]);
});

it("backups taken in the same second are ordered by their log index", () => {
  const files = [10, 9, 100].map((index) => ({
    name: backupName("0123abcd", index, 0),
    sizeBytes: 1,
  }));
  expect(namedBackups(files).map(({ index }) => index)).toEqual([9, 10, 100]);
});
