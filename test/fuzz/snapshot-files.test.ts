/**
 * Corrupts a real snapshot directory. Opening and reading it either fails with an error that names the file and changes nothing, or
 * returns exactly the bytes of a stored snapshot. Complete snapshots are never deleted.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { FileSnapshotStore, StorageError } from "@ferrite/storage";
import type { SnapshotStore } from "@ferrite/storage";
import { metaAt, store } from "../../packages/storage/test/disk/snapshot-store-suite.ts";
import { areSame, damageFiles, readFiles, writeFiles } from "./file-damage.ts";
import type { Damage, Files } from "./file-damage.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { randomBytes } from "./mutate.ts";

const ROUNDS = rounds(1000);
const BLOCK_BYTES = 256 * 1024;
const TRAILER_BYTES = 32;
/** The body sizes of the stored snapshots. The last body spans two checksum blocks, so that more than one block checksum is tested. */
const BODY_BYTES = [0, 700, BLOCK_BYTES + 9000];

const home = mkdtempSync(join(tmpdir(), "ferrite-fuzz-snapshots-"));
afterAll(() => rmSync(home, { recursive: true, force: true }));

interface Known {
  readonly files: Files;
  /** The stored bodies, by snapshot index. */
  readonly bodies: ReadonlyMap<number, Buffer>;
}

type Open = (directory: string) => Promise<SnapshotStore>;

const openReally: Open = (directory) =>
  FileSnapshotStore.open({ directory, clusterId: "fuzz", groupId: 0 });

async function makeSnapshots(): Promise<Known> {
  const directory = join(home, "original");
  const opened = await openReally(directory);
  const bodies = new Map<number, Buffer>();
  for (const [at, length] of BODY_BYTES.entries()) {
    const index = 10 * (at + 1);
    const body = randomBytes(length, roundRandom(-at - 1));
    await store(opened, metaAt(index), body);
    bodies.set(index, body);
  }
  return { files: readFiles(directory), bodies };
}

async function readBody(opened: SnapshotStore): Promise<Buffer> {
  const meta = opened.latest()!;
  return await new Promise((resolve, reject) => {
    opened.read(meta, { offsetBytes: 0, lengthBytes: meta.sizeBytes }, (error, bytes) => {
      if (error === null) resolve(Buffer.from(bytes));
      else reject(error);
    });
  });
}

/** Opens the corrupt directory and checks the result. Returns a description of what the snapshot store did wrong, or null. */
async function checkOpening(known: Known, damage: Damage, open: Open): Promise<string | null> {
  const directory = join(home, "damaged");
  writeFiles(directory, damage.files);
  try {
    const opened = await open(directory);
    const newest = newestIndex(damage.files);
    const meta = opened.latest();
    if (meta === null)
      return newest === null ? null : "no snapshot is returned although one exists";
    if (meta.index !== newest) return `snapshot ${meta.index} in place of ${newest}`;
    const body = known.bodies.get(meta.index);
    if (body === undefined) return `a snapshot that was never stored: ${meta.index}`;
    if (!(await readBody(opened)).equals(body)) return "the body differs";
  } catch (error) {
    if (!(error instanceof StorageError)) return `not a StorageError: ${String(error)}`;
    const isNamed = error.file?.startsWith(directory) === true;
    if (!isNamed) return `the refusal names no file: ${error.message}`;
  }
  return areSame(readFiles(directory), damage.files) ? null : "files were changed";
}

function newestIndex(files: Files): number | null {
  const indexes = [...files.keys()].flatMap((name) => {
    const match = /^snapshot-(\d{20})-\d{20}$/.exec(name);
    return match === null ? [] : [Number(match[1])];
  });
  return indexes.length === 0 ? null : Math.max(...indexes);
}

describe("A corrupt snapshot directory", () => {
  let known: Known;
  beforeAll(async () => {
    announceSeed("snapshot files");
    known = await makeSnapshots();
  });

  test("yields the newest snapshot if the test skips the corruption (control run)", async () => {
    expect(known.files.size).toBe(BODY_BYTES.length);
    expect(
      await checkOpening(known, { what: "nothing", files: known.files }, openReally),
    ).toBeNull();
  });

  test("is refused with an error that names the file, or yields exactly the stored bytes", async () => {
    let refused = 0;
    for (let round = 1; round <= ROUNDS; round++) {
      const damage = damageFiles(known.files, roundRandom(round));
      const problem = await checkOpening(known, damage, async (directory) => {
        try {
          return await openReally(directory);
        } catch (error) {
          refused++;
          throw error;
        }
      });
      expect(problem, `${roundName(round)}: ${damage.what}`).toBeNull();
    }
    expect(refused).toBeGreaterThan(ROUNDS / 4);
  });

  test("fails the checks if a snapshot's body was altered and given valid checksums (canary)", async () => {
    const [name, original] = [...known.files].at(-1)!;
    const bytes = Buffer.from(original);
    const bodyBytes = BODY_BYTES.at(-1)!;
    const trailerAt = bytes.length - TRAILER_BYTES;
    const checksumsAt = trailerAt - 2 * 4;
    const bodyAt = checksumsAt - bodyBytes;
    bytes[bodyAt + 5] ^= 0x40;
    bytes.writeUInt32LE(crc32(bytes.subarray(bodyAt, bodyAt + BLOCK_BYTES)), checksumsAt);
    bytes.writeUInt32LE(crc32(bytes.subarray(checksumsAt, trailerAt)), trailerAt + 16);
    bytes.writeUInt32LE(crc32(bytes.subarray(trailerAt, trailerAt + 24)), trailerAt + 24);
    const files = new Map([...known.files, [name, bytes]]);
    expect(await checkOpening(known, { what: "forged", files }, openReally)).toBe(
      "the body differs",
    );
  });

  test("fails the checks if the store falls back from a corrupt snapshot to an older one (canary)", async () => {
    const [name, bytes] = [...known.files].at(-1)!;
    const files = new Map([...known.files, [name, bytes.subarray(0, 100)]]);
    const lenient: Open = async (directory) => {
      rmSync(join(directory, name));
      return await openReally(directory);
    };
    expect(await checkOpening(known, { what: "cut", files }, lenient)).toMatch(
      /^snapshot 20 in place/,
    );
  });
});
