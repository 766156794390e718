import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { ArchiveBackups } from "../../src/backup/backup-schedule.ts";
import { ArchiveContents } from "../../src/backup/archive-contents.ts";
import { backupName, partName } from "../../src/backup/backup-names.ts";
import { CliError } from "../../src/errors.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

const CLUSTER = "0f8fad5b-d9cb-469f-a165-70867728950e";
const OTHER = "7c9e6679-7425-40de-944b-e07fc1f90ae7";

/**
 * Builds an archive listing from a short notation: "10" is a backup at index 10, and "11-20" is a file with Raft log entries 11 to
 * 20.
 */
function contents(text: string): ArchiveContents {
  const names = (text.match(/\S+/g) ?? []).map((word) => {
    const [first, last] = word.split("-").map(Number);
    return last === undefined ? backupName(CLUSTER, first, 0) : partName(CLUSTER, first, last);
  });
  const foreign = [backupName(OTHER, 999, 0), partName(OTHER, 1, 999)];
  return ArchiveContents.ofFirstShard(
    [...names, ...foreign].map((name) => ({ name, sizeBytes: 1 })),
    CLUSTER,
  );
}

it.each([
  ["", []],
  ["9 100", [9, 100]],
  ["10 11-20 21-30", [30]],
  ["10 11-20 15 40 50", [20, 40, 50]],
])(
  "given the archive %j, the archiver can resume copying the Raft log after any of the indexes %j",
  (text, ends) => {
    expect(contents(text).ends).toEqual(ends);
  },
);

it.each([
  ["", 5, 5],
  ["10", 10, null],
  ["10 11-20 21-30", 30, null],
  ["6-20 10 15-30", 30, null],
  ["10 11-20", 40, 40],
  ["10 11-20 41-50 51-60", 60, 40],
  ["10 11-20 41-50 45 51-60", 60, null],
  ["41-50 70", 50, null],
])(
  "given the archive %j, resuming the Raft log after index %i requires a new backup at index %j or later (null: no backup)",
  (text, after, lacking) => {
    expect(contents(text).lackingBackup(after)).toBe(lacking);
  },
);

describe("The backups that the log archiver takes", () => {
  const take = vi.fn<() => Promise<{ clusterId: string; index: number }[]>>();
  let backups: ArchiveBackups;
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ["Date"], now: 0 });
    take.mockReset();
    backups = new ArchiveBackups(new FakeWorld(), { everyMs: null, take });
  });
  afterEach(() => void vi.useRealTimers());

  /** Advances the fake clock one second at a time, and returns the seconds at which a backup started. */
  async function begunWithin(seconds: number): Promise<readonly number[]> {
    const begun: number[] = [];
    for (let second = 0; second < seconds; second++) {
      vi.setSystemTime(1000 * second);
      take.mockClear();
      await backups.look();
      await backups.finish();
      if (take.mock.calls.length > 0) begun.push(second);
    }
    return begun;
  }

  it("are repeated until one of them is at or beyond the requested log index", async () => {
    take
      .mockResolvedValueOnce([{ clusterId: CLUSTER, index: 4 }])
      .mockResolvedValue([{ clusterId: CLUSTER, index: 5 }]);
    backups.need(CLUSTER, 5);
    expect(await begunWithin(10)).toEqual([0, 2]);
  });

  it("are not taken once the request for a backup is withdrawn", async () => {
    backups.need(CLUSTER, 5000);
    backups.need(CLUSTER, null);
    expect(await begunWithin(10)).toEqual([]);
  });

  it("are retried after a failure with exponential backoff, capped at one minute", async () => {
    take.mockRejectedValue(new CliError("refused", "the store is away"));
    backups.need(CLUSTER, 5);
    expect(await begunWithin(200)).toEqual([0, 2, 6, 14, 30, 62, 122, 182]);
  });

  it("are not retried after an unexpected error, which is rethrown to the archiver", async () => {
    take.mockRejectedValue(new TypeError("a defect"));
    backups.need(CLUSTER, 5);
    await backups.look();
    await vi.waitFor(() => expect(backups.look()).rejects.toThrow("a defect"));
  });
});
