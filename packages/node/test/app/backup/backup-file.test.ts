/** Tests the reading of invalid, forged and corrupt backup files. */
import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { describe, expect, it } from "vitest";
import {
  openBackup,
  writeBackup,
  type BackupFacts,
  type Hole,
} from "../../../src/app/backup/backup-file.ts";
import { BACKUP_MAGIC } from "../../../src/app/backup/backup-header.ts";
import { BLOCK_BYTES, SEARCH_BYTES_MAX } from "../../../src/app/backup/frames.ts";

const FACTS: BackupFacts = {
  kind: "state",
  clusterId: "5f0c2a91-0000-4000-8000-000000000000",
  node: "n1",
  version: "0.1.0",
  firstIndex: 1,
  index: 1,
  term: 1,
  timeMs: 0,
  firstTimeMs: 0,
  createdMs: 0,
  keys: 0,
  users: 0,
  featureLevel: 1,
  sizeBytes: 1024 * 1024,
  configuration: { voters: [], votersOutgoing: [], learners: [], learnersNext: [] },
};

async function* zeros(megabytes: number): AsyncGenerator<Buffer> {
  for (let count = 0; count < megabytes; count++) {
    yield await Promise.resolve(Buffer.alloc(1024 * 1024));
  }
}

it("reading a backup fails, and yields no more bytes than the header declares, if the body decompresses to a larger size", async () => {
  const written = writeBackup(FACTS, { pieces: zeros(64), secret: null });
  const backup = await openBackup("forged", written);
  let readBytes = 0;
  const read = async (): Promise<void> => {
    for await (const bytes of backup.body(null)) readBytes += bytes.length;
  };
  await expect(read()).rejects.toMatchObject({ code: "DAMAGED" });
  expect(readBytes).toBeLessThanOrEqual(FACTS.sizeBytes);
});

it("a backup file whose JSON header is `null` is rejected as corrupt", async () => {
  const length = Buffer.from([4, 0, 0, 0]);
  const pieces = async function* (): AsyncGenerator<Buffer> {
    yield await Promise.resolve(Buffer.concat([BACKUP_MAGIC, length, Buffer.from("null")]));
  };
  await expect(openBackup("empty", pieces())).rejects.toMatchObject({ code: "DAMAGED" });
});

it("opening a backup passes on a read error of the backup store, instead of reporting that the file is not a backup", async () => {
  const failure = new Error("the store does not answer");
  const pieces = async function* (): AsyncGenerator<Buffer> {
    yield await Promise.reject<Buffer>(failure);
  };
  await expect(openBackup("away", pieces())).rejects.toBe(failure);
});

describe.each([null, "a key"])(
  "reading a corrupt backup file that stores each block of data in a separate frame (encryption secret: %j)",
  (secret) => {
    const BLOCKS = 200;
    const random = randomBytes(BLOCKS * BLOCK_BYTES);

    /**
     * Writes `body` to a backup file, corrupts the file with `change`, and reads it back. Returns the numbers of the unreadable
     * blocks, and checks that all other blocks are intact.
     */
    async function lostBlocks(body: Buffer, change: (file: Buffer) => Buffer): Promise<number[]> {
      const facts: BackupFacts = { ...FACTS, kind: "segment", sizeBytes: body.length };
      const file = await buffer(writeBackup(facts, { pieces: Readable.from([body]), secret }));
      const backup = await openBackup("blocks", Readable.from([change(file)]));
      const holes: Hole[] = [];
      const read = await buffer(backup.body(secret, (hole) => holes.push(hole)));
      const expected = Buffer.from(body);
      for (const { startBytes, endBytes } of holes) expected.fill(0, startBytes, endBytes);
      expect(read.equals(expected)).toBe(true);
      return holes.map(({ startBytes }) => startBytes / BLOCK_BYTES);
    }

    it("loses only one block if a bit is flipped in a frame's length, tag or contents", async () => {
      for (const offset of [0, 1, 2, 3, 10, 100]) {
        const lost = await lostBlocks(random, (file) => {
          file[BACKUP_MAGIC.length + 4 + file.readUInt32LE(BACKUP_MAGIC.length) + offset] ^= 0x80;
          return file;
        });
        expect(lost).toEqual([0]);
      }
    });

    it("loses only the blocks that a zeroed range overlaps", async () => {
      const lost = await lostBlocks(random, (file) => file.fill(0, 100_000, 100_000 + 65_536));
      expect(lost).toEqual([6, 7, 8, 9, 10]);
    });

    it("finds the next intact frame after a corrupt range that spans many small frames", async () => {
      const body = Buffer.alloc(BLOCKS * BLOCK_BYTES, "a");
      const lost = await lostBlocks(body, (file) => file.fill(0, 2000, 4000));
      expect(lost.length).toBeGreaterThan(10);
      expect(lost).not.toContain(BLOCKS - 1);
    });

    it("loses all remaining blocks after a truncation, or after a corrupt range that is too long for the search for the next frame (SEARCH_BYTES_MAX)", async () => {
      const rest = Array.from({ length: BLOCKS - 6 }, (_, at) => 6 + at);
      expect(await lostBlocks(random, (file) => file.subarray(0, 100_000))).toEqual(rest);
      const zeroed = (file: Buffer): Buffer => file.fill(0, 100_000, 100_000 + SEARCH_BYTES_MAX);
      expect(await lostBlocks(random, zeroed)).toEqual(rest);
    });
  },
);
