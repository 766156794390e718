/**
 * Corrupts a real Raft log directory with a known history, as a disk or an operator might. Opening the log must either fail with an
 * error that names the file and change nothing, or recover a state that was once durable. Recovery must never delete a file.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { crc32 } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { NodeFileSystem, SegmentedLog, StorageError } from "@ferrite/storage";
import type { RecoveredLog } from "@ferrite/storage";
import { entries, hardState, plain } from "../../packages/storage/test/disk/log-fixtures.ts";
import type { Prng } from "../compat/prng.ts";
import { areSame, damageFiles, hasLostBytes, readFiles, writeFiles } from "./file-damage.ts";
import type { Damage, Files } from "./file-damage.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";

const ROUNDS = rounds(1500);
const WRITES = 40;
const SEGMENT_BYTES = 4096;
const SECTOR_BYTES = 512;
const RECORD_HEADER_BYTES = 64;
const SALT_AT = 56;

/** The recovered state, in a comparable form. */
interface State {
  readonly entries: readonly unknown[];
  readonly hardState: unknown;
}

interface KnownLog {
  readonly files: Files;
  /** The state after each synced record, oldest first. */
  readonly states: readonly State[];
}

type Open = (directory: string) => RecoveredLog;

const home = mkdtempSync(join(tmpdir(), "ferrite-fuzz-log-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

function optionsFor(directory: string) {
  return { directory, clusterId: "fuzz", groupId: 0, segmentBytes: SEGMENT_BYTES };
}

const openReally: Open = (directory) => {
  const { log, recovered } = SegmentedLog.open(new NodeFileSystem(), optionsFor(directory));
  log.close();
  return recovered;
};

/** Builds a log from votes and entries, some of which overwrite earlier entries. Syncs each write and records the state after it. */
function makeLog(random: Prng): KnownLog {
  const directory = join(home, "original");
  rmSync(directory, { recursive: true, force: true });
  const { log } = SegmentedLog.open(new NodeFileSystem(), optionsFor(directory));
  let held: ReturnType<typeof entries> = [];
  let vote: ReturnType<typeof hardState> | null = null;
  const states: State[] = [{ entries: [], hardState: null }];
  for (let term = 1; term <= WRITES; term++) {
    const cut = random.oneIn(5) ? random.below(Math.min(held.length, 4) + 1) : 0;
    const first = held.length - cut + 1;
    const count = random.below(4);
    const more = entries(first, count, term, random.pick([20, 90, 700, 2500]));
    if (count > 0) held = [...held.slice(0, first - 1), ...more];
    const newVote = count === 0 || random.oneIn(3) ? hardState(term, held.length) : null;
    vote = newVote ?? vote;
    log.append({ hardState: newVote, entries: more });
    log.sync();
    states.push({ entries: plain(held), hardState: vote });
  }
  log.prepare();
  log.close();
  return { files: readFiles(directory), states };
}

/** Opens the corrupt log and checks the result. Returns a description of what the recovery did wrong, or null. */
function checkRecovery(known: KnownLog, damage: Damage, open: Open): string | null {
  const directory = join(home, "damaged");
  writeFiles(directory, damage.files);
  let state: State;
  try {
    const recovered = open(directory);
    state = { entries: plain(recovered.entries), hardState: recovered.hardState };
  } catch (error) {
    return checkRefusal(error, directory, damage.files);
  }
  const isLast = isDeepStrictEqual(state, known.states.at(-1));
  if (!isLast && !hasLostBytes(known.files, damage.files))
    return "the log was cut without a torn write";
  if (!known.states.some((one) => isDeepStrictEqual(one, state))) {
    return `a state that never existed: ${state.entries.length} entries`;
  }
  const after = readFiles(directory);
  const missing = [...damage.files.keys()].filter((name) => !after.has(name));
  if (missing.length > 0) return `removed ${missing.join(", ")}`;
  const again = openReally(directory);
  const repeated = { entries: plain(again.entries), hardState: again.hardState };
  return isDeepStrictEqual(repeated, state) ? null : "a second recovery gives a different state";
}

function checkRefusal(error: unknown, directory: string, files: Files): string | null {
  if (!(error instanceof StorageError)) return `not a StorageError: ${String(error)}`;
  const isNamed = error.message.includes(directory) && error.message.includes(".log");
  if (!isNamed) return `the refusal names no file: ${error.message}`;
  return areSame(readFiles(directory), files)
    ? null
    : `refused, but changed files: ${error.message}`;
}

describe("A corrupt Raft log", () => {
  let known: KnownLog;
  beforeAll(() => {
    announceSeed("log recovery");
    known = makeLog(roundRandom(0));
  });

  test("is recovered to its last state if the test skips the corruption (control run with several segment files)", () => {
    expect(known.files.size).toBeGreaterThan(4);
    expect(checkRecovery(known, { what: "nothing", files: known.files }, openReally)).toBeNull();
  });

  test("is refused with an error that names the file, or is recovered to a state that was once durable", () => {
    let refused = 0;
    for (let round = 1; round <= ROUNDS; round++) {
      const random = roundRandom(round);
      if (round % 100 === 0) known = makeLog(random);
      const damage = damageFiles(known.files, random);
      const open: Open = (directory) => {
        try {
          return openReally(directory);
        } catch (error) {
          refused++;
          throw error;
        }
      };
      const problem = checkRecovery(known, damage, open);
      expect(problem, `${roundName(round)}: ${damage.what}`).toBeNull();
    }
    // Many logs must be refused. Otherwise the corruption is too mild for the test to prove anything.
    expect(refused).toBeGreaterThan(ROUNDS / 4);
  });

  test("fails the checks if a record was altered and given a valid checksum (canary)", () => {
    const files = withForgedRecord(known.files);
    expect(checkRecovery(known, { what: "forged", files }, openReally)).toMatch(
      /cut|never existed/,
    );
  });

  test("fails the checks if its recovery loses an entry, deletes a file, or refuses the log but changes files (canary)", () => {
    const less: Open = (directory) => {
      const recovered = openReally(directory);
      return { ...recovered, entries: recovered.entries.slice(0, -1) };
    };
    const intact = { what: "nothing", files: known.files };
    expect(checkRecovery(known, intact, less)).toBe("the log was cut without a torn write");
    const removing: Open = (directory) => {
      const recovered = openReally(directory);
      rmSync(join(directory, [...known.files.keys()][0]));
      return recovered;
    };
    expect(checkRecovery(known, intact, removing)).toMatch(/^removed 0+1\.log/);
    const silent: Open = (directory) => {
      rmSync(join(directory, [...known.files.keys()][0]));
      throw new StorageError("damaged", "refused", {
        place: { file: join(directory, "1.log"), offsetBytes: 0 },
      });
    };
    expect(checkRecovery(known, intact, silent)).toMatch(/changed files/);
  });
});

/**
 * Alters the body of the last record and recomputes the record's checksums. The effect is the same as that of a recovery that does
 * not verify checksums.
 */
function withForgedRecord(files: Files): Files {
  const name = [...files].findLast(([, bytes]) => lastRecordAt(bytes) !== null)![0];
  const bytes = Buffer.from(files.get(name)!);
  const at = lastRecordAt(bytes)!;
  const bodyEnd = at + RECORD_HEADER_BYTES + bytes.readUInt32LE(at + 28);
  bytes[bodyEnd - 1] ^= 0x01;
  bytes.writeUInt32LE(crc32(bytes.subarray(at + RECORD_HEADER_BYTES, bodyEnd)), at + 40);
  const salt = bytes.readUInt32LE(SALT_AT);
  bytes.writeUInt32LE(crc32(bytes.subarray(at, at + SALT_AT), salt), at + SALT_AT);
  return new Map([...files, [name, bytes]]);
}

/** The offset of the last record with a body, or null if the segment has none. */
function lastRecordAt(bytes: Buffer): number | null {
  let last: number | null = null;
  for (let at = SECTOR_BYTES; at + RECORD_HEADER_BYTES <= bytes.length;) {
    const bodyBytes = bytes.readUInt32LE(at + 28);
    if (bytes.readUInt32LE(at) === 0 || bodyBytes === 0) break;
    last = at;
    at += Math.ceil((RECORD_HEADER_BYTES + bodyBytes + 4) / 64) * 64;
  }
  return last;
}
