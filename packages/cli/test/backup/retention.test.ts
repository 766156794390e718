/** What `--keep` leaves of backups that were taken at some times. */
import { expect, it } from "vitest";
import { backupName, namedBackups } from "../../src/backup/backup-names.ts";
import { outdatedBackups } from "../../src/backup/take-backup.ts";

const HOUR_MS = 3_600_000;
const FIRST_MS = Date.UTC(2026, 11, 31, 23, 59, 58);

/** Hours of those that are there in the end, when each has removed what it finds outdated. */
function left(hours: readonly number[], everyHours: number | null): readonly number[] {
  const retention = { keep: 3, everyMs: everyHours === null ? null : everyHours * HOUR_MS };
  const names = hours.map((hour, at) => backupName("0123abcd", at, FIRST_MS + hour * HOUR_MS));
  const there = new Set<string>();
  for (const name of names) {
    there.add(name);
    const backups = namedBackups([...there].map((each) => ({ name: each, sizeBytes: 1 })));
    for (const outdated of outdatedBackups(backups, retention)) there.delete(outdated.name);
  }
  return hours.filter((_, at) => there.has(names[at]));
}

const BAD_HOUR = [0, 24, 48, 50, 50.1, 50.2, 50.3, 50.4];

it("the newest stay of those that are on time, or nearly", () => {
  expect(left([0, 24, 47.5, 72, 95], 24)).toEqual([47.5, 72, 95]);
});

it("many in a short time push out no more than one of the days before", () => {
  expect(left(BAD_HOUR, 24)).toEqual([24, 48, 50.2, 50.3, 50.4]);
});

it("and go when newer ones have come", () => {
  expect(left([...BAD_HOUR, 74.4, 98.4, 122.4], 24)).toEqual([74.4, 98.4, 122.4]);
});

it("a program that takes one each hour for days keeps those days, and less than twice as many", () => {
  const hours = Array.from({ length: 100 }, (_, hour) => hour);
  expect(left(hours, 24)).toEqual([66, 88, 97, 98, 99]);
});

it("without an interval all count alike", () => {
  expect(left(BAD_HOUR, null)).toEqual([50.2, 50.3, 50.4]);
});

it("orders the backups of one second by their index", () => {
  const files = [10, 9, 100].map((index) => ({
    name: backupName("0123abcd", index, 0),
    sizeBytes: 1,
  }));
  expect(namedBackups(files).map(({ index }) => index)).toEqual([9, 10, 100]);
});
