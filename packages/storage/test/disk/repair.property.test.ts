/**
 * Applies random corruption to random histories of acknowledged writes (R42, R58). A repaired node must keep only correct entries,
 * keep its vote and delete no data. It must also record a floor, the log position that it has to regain, which covers everything it
 * lost.
 */
import type { LogPosition } from "@ferrite/raft";
import { describe, expect, it } from "vitest";
import { StorageError } from "../../src/disk/errors.ts";
import type { RepairPaths } from "../../src/disk/repair/repair-plan.ts";
import { FaultFileSystem } from "./fault-file-system.ts";
import { modes, plain } from "./log-fixtures.ts";
import {
  liveThrough,
  repairPathsWith,
  snapshotDirectory,
  startRepairing,
  voteFile,
  type History,
  type Start,
} from "./repair-fixtures.ts";
import { scaled } from "../../../../test/depth.ts";
import { SeededRandom } from "./seeded-random.ts";

const rounds = Number(process.env["FERRITE_REPAIR_ROUNDS"] ?? scaled(60));
const crashRounds = scaled(12);

type Corrupter = (disk: FaultFileSystem, random: SeededRandom) => string;

/** Returns the non-empty log and snapshot files. The vote file is excluded. */
function dataFiles(disk: FaultFileSystem): string[] {
  return ["/data/log", snapshotDirectory]
    .flatMap((directory) => disk.list(directory).map((name) => `${directory}/${name}`))
    .filter((path) => disk.contents(path).some((byte) => byte !== 0));
}

function pick<T>(random: SeededRandom, list: readonly T[]): T {
  return list[random.between(0, list.length - 1)];
}

function writtenBytes(bytes: Uint8Array): number {
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}

const corrupters: Record<string, Corrupter> = {
  "a bit flips": (disk, random) => {
    const path = pick(random, dataFiles(disk));
    const bytes = disk.contents(path);
    const at = random.between(0, writtenBytes(bytes) - 1);
    bytes[at] ^= 1 << random.between(0, 7);
    return `bit at ${at} of ${path}`;
  },
  "several bits flip": (disk, random) =>
    Array.from({ length: random.between(2, 5) }, () =>
      corrupters["a bit flips"](disk, random),
    ).join(),
  "a byte range is overwritten": (disk, random) => {
    const path = pick(random, dataFiles(disk));
    const bytes = disk.contents(path);
    const at = random.between(0, writtenBytes(bytes) - 1);
    bytes.set(random.bytes(Math.min(random.between(1, 700), bytes.length - at)), at);
    return `from ${at} of ${path}`;
  },
  "a file becomes shorter": (disk, random) => {
    const path = pick(random, dataFiles(disk));
    const bytes = disk.contents(path);
    const keep = random.between(0, Math.min(bytes.length - 1, writtenBytes(bytes)));
    disk.put(path, bytes.slice(0, keep));
    return `${path} cut to ${keep}`;
  },
  "two files are swapped": (disk, random) => {
    const [a, b] = [pick(random, dataFiles(disk)), pick(random, dataFiles(disk))];
    const [bytesOfA, bytesOfB] = [disk.contents(a).slice(), disk.contents(b).slice()];
    disk.put(a, bytesOfB);
    disk.put(b, bytesOfA);
    return `${a} and ${b} swapped`;
  },
  "a segment or snapshot is gone": (disk, random) => {
    const paths = dataFiles(disk);
    const segments = paths.filter((path) => path.endsWith(".log"));
    // The only segment is never deleted, because the loss of a whole log leaves no trace for the repair to find. Other code detects
    // that case.
    const path = pick(
      random,
      segments.length > 1 ? paths : paths.filter((each) => each !== segments[0]),
    );
    if (path === undefined) {
      return "nothing gone";
    }
    disk.discard(path);
    return `${path} gone`;
  },
  "a sector is written to the wrong offset": (disk, random) => {
    const path = pick(random, dataFiles(disk));
    const bytes = disk.contents(path);
    const sectors = Math.ceil(writtenBytes(bytes) / 512);
    const [from, to] = [random.between(0, sectors - 1) * 512, random.between(0, sectors - 1) * 512];
    bytes.set(bytes.slice(from, from + 512).subarray(0, bytes.length - to), to);
    return `sector ${from} over ${to} of ${path}`;
  },
};

function isAtLeast(a: LogPosition, b: LogPosition): boolean {
  return a.term > b.term || (a.term === b.term && a.index >= b.index);
}

/**
 * Checks the outcome of starting a node on a corrupt disk against its true history. Returns a description of the violation, or
 * null.
 */
function violationOf(start: Start, history: History): string | null {
  const { opened, owed } = start;
  if (opened === null) {
    return null;
  }
  const { entries, hardState } = opened.recovered;
  const trueVote = history.hardState;
  if (hardState === null || hardState.term < (trueVote?.term ?? 0)) {
    return `its term is ${hardState?.term}, it was ${trueVote?.term}`;
  }
  if (hardState.term === trueVote?.term && hardState.vote !== trueVote.vote) {
    return `its vote is ${hardState.vote}, it was ${trueVote.vote}`;
  }
  const { after } = opened;
  const trueAfter = history.entries.slice(after.index);
  const kept = plain(entries);
  if (JSON.stringify(kept) !== JSON.stringify(plain(trueAfter.slice(0, entries.length)))) {
    return "it kept entries that the log did not hold at its end";
  }
  if (hardState.commit > (trueVote?.commit ?? 0)) {
    return "it takes something for committed that was not";
  }
  const lastIndex = Math.max(after.index, entries.at(-1)?.index ?? 0);
  if (hardState.commit > lastIndex && (owed?.floor ?? null) === null) {
    return "it misses what it takes for committed, and owes nothing";
  }
  const last = history.entries.at(-1);
  const end = entries.at(-1) ?? after;
  const isComplete = last === undefined || isAtLeast(end, last);
  if (
    isComplete ||
    (owed !== null && owed.floor !== null && owed.floor !== "lost" && isAtLeast(owed.floor, last))
  ) {
    return null;
  }
  return `it ends at ${end.index}/${end.term}, owes ${JSON.stringify(owed?.floor)}, and once ended at ${last.index}/${last.term}`;
}

/** Returns the data files whose former contents are no longer in any file. */
function lostFiles(before: ReadonlyMap<string, string>, disk: FaultFileSystem): string[] {
  const after = new Set(filesOf(disk).values());
  const isData = (path: string): boolean => /\.log|snapshot-/.test(path);
  return [...before]
    .filter(([path, bytes]) => isData(path) && !after.has(bytes))
    .map(([path]) => path);
}

function filesOf(disk: FaultFileSystem): Map<string, string> {
  return new Map(
    disk
      .list("/data")
      .map((name) => [
        `/data/${name}`,
        Buffer.from(disk.contents(`/data/${name}`)).toString("base64"),
      ]),
  );
}

describe.each(modes)("with $mode files", ({ encryption }) => {
  describe.each(Object.keys(corrupters))("after this corruption: %s,", (name) => {
    it.each([
      ["with a vote file", true],
      ["without a vote file, as in an older directory", false],
    ])(
      "a repaired node keeps only correct entries and records what it lost, %s (R42, R58)",
      (_, hasVotes) => {
        const counts = { whole: 0, repaired: 0, uncertain: 0 };
        for (let seed = 1; seed <= rounds; seed += 1) {
          const random = new SeededRandom(seed);
          const repairPaths = repairPathsWith(encryption, hasVotes);
          const disk = new FaultFileSystem();
          const history = liveThrough(disk, repairPaths, random);
          const corruption = corrupters[name](disk, random);
          const before = filesOf(disk);
          const start = startRepairing(disk, repairPaths);
          const violation = violationOf(start, history);
          expect(
            violation === null ? null : `seed ${seed}, ${corruption}: ${violation}`,
          ).toBeNull();
          if (start.plan !== null) {
            expect(lostFiles(before, disk), `seed ${seed}, ${corruption}`).toEqual([]);
            // After one repair, the next start needs no repair and has the same floor.
            if (start.opened !== null) {
              start.opened.log.close();
              const again = startRepairing(disk, repairPaths);
              expect(again.plan, `seed ${seed}, ${corruption}: repaired twice`).toBeNull();
              expect(again.owed?.floor).toEqual(start.owed?.floor);
              expect(violationOf(again, history)).toBeNull();
            }
          }
          counts[
            start.plan === null ? "whole" : start.opened === null ? "uncertain" : "repaired"
          ] += 1;
        }
        expect(counts.repaired).toBeGreaterThan(rounds / 20);
        // These corruptions spare the vote file, so a node that has one can always be repaired.
        if (hasVotes) {
          expect(counts.uncertain).toBe(0);
        }
      },
    );
  });

  it("a crash at any step of a repair leaves a disk that is repaired at the next start (R16)", () => {
    for (let seed = 1; seed <= crashRounds; seed += 1) {
      const random = new SeededRandom(seed);
      const repairPaths = repairPathsWith(encryption);
      const whole = new FaultFileSystem();
      const history = liveThrough(whole, repairPaths, random);
      const name = pick(random, Object.keys(corrupters));
      const corruption = corrupters[name](whole, random);
      if (startRepairing(whole.copy(), repairPaths).plan === null) {
        continue;
      }
      for (let steps = 0, isOver = false; !isOver; steps += 1) {
        const disk = whole.copy();
        disk.stepsLeft = steps;
        isOver = !stops(disk, repairPaths);
        disk.crash(random);
        const start = startRepairing(disk, repairPaths);
        const violation = violationOf(start, history);
        expect(
          violation === null
            ? null
            : `seed ${seed}, ${corruption}, crash at ${steps}: ${violation}`,
        ).toBeNull();
        expect(start.opened, `seed ${seed}, ${corruption}, crash at ${steps}`).not.toBeNull();
      }
    }
  });

  it("a repair recovers the vote from one intact slot of the vote file, and changes nothing if both slots and the last log segment are corrupt (R58)", () => {
    const repairPaths = repairPathsWith(encryption);
    const disk = new FaultFileSystem();
    const history = liveThrough(disk, repairPaths, new SeededRandom(7));
    for (const damagedSlots of [[0], [1], [0, 1]]) {
      const copy = disk.copy();
      for (const slot of damagedSlots) {
        copy.contents(voteFile)[slot * 512 + 20] ^= 4;
      }
      copy.contents(dataFiles(copy).findLast((path) => path.endsWith(".log"))!)[3] ^= 4;
      const before = filesOf(copy);
      const start = startRepairing(copy, repairPaths);
      expect(start.plan?.damages.length).toBeGreaterThan(0);
      expect(violationOf(start, history)).toBeNull();
      if (damagedSlots.length === 1) {
        expect(start.opened).not.toBeNull();
      } else {
        expect(start.plan?.kept).toBeNull();
        expect(filesOf(copy)).toEqual(before);
      }
    }
  });
});

/** Returns whether the simulated machine stopped before the start completed. */
function stops(disk: FaultFileSystem, repairPaths: RepairPaths): boolean {
  try {
    startRepairing(disk, repairPaths).opened?.log.close();
    return false;
  } catch (error) {
    const cause = error instanceof StorageError ? error.cause : error;
    if ((cause as { code?: string }).code !== "STOPPED") {
      throw error;
    }
    return true;
  }
}
