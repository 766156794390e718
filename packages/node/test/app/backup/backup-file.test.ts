/** Files that are no backup, or a forged one. */
import { expect, it } from "vitest";
import { openBackup, writeBackup, type BackupFacts } from "../../../src/app/backup/backup-file.ts";
import { BACKUP_MAGIC } from "../../../src/app/backup/backup-header.ts";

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

it("gives out no more than its header says, whatever it unpacks to", async () => {
  const written = writeBackup(FACTS, { pieces: zeros(64), secret: null });
  const backup = await openBackup("forged", written);
  let readBytes = 0;
  const read = async (): Promise<void> => {
    for await (const bytes of backup.body(null)) readBytes += bytes.length;
  };
  await expect(read()).rejects.toMatchObject({ code: "DAMAGED" });
  expect(readBytes).toBeLessThanOrEqual(FACTS.sizeBytes);
});

it("with a header that says nothing is damaged", async () => {
  const length = Buffer.from([4, 0, 0, 0]);
  const pieces = async function* (): AsyncGenerator<Buffer> {
    yield await Promise.resolve(Buffer.concat([BACKUP_MAGIC, length, Buffer.from("null")]));
  };
  await expect(openBackup("empty", pieces())).rejects.toMatchObject({ code: "DAMAGED" });
});

it("that can not be read says why, and is not taken for another file", async () => {
  const failure = new Error("the store does not answer");
  const pieces = async function* (): AsyncGenerator<Buffer> {
    yield await Promise.reject<Buffer>(failure);
  };
  await expect(openBackup("away", pieces())).rejects.toBe(failure);
});
