import { mkdtemp, open, readdir, readFile, rm } from "node:fs/promises";
import type { FileHandle } from "node:fs/promises";
import { tmpdir } from "node:os";
import { Readable } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { FolderStore } from "../../src/backup/folder-store.ts";

const pieces = Array.from({ length: 9 }, (_, index) => Buffer.alloc(1024 * 1024, index));

async function watchedFolder() {
  const directory = await mkdtemp(`${tmpdir()}/ferrite-folder-`);
  onTestFinished(() => rm(directory, { recursive: true }));
  const handle = await open(directory, "r");
  await handle.close();
  const syncs = vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, "datasync");
  return { directory, syncs, store: new FolderStore(directory) };
}

test("a backup is synced every 4 MiB while it is written", async () => {
  const { store, syncs } = await watchedFolder();
  expect(await store.write("backup", Readable.from(pieces))).toBe(9 * 1024 * 1024);
  expect(syncs).toHaveBeenCalledTimes(2);
  expect((await readFile(store.pathOf("backup"))).equals(Buffer.concat(pieces))).toBe(true);
});

test("there is no backup when one of those syncs failed", async () => {
  const { directory, store, syncs } = await watchedFolder();
  syncs.mockRejectedValueOnce(Object.assign(new Error("no space left"), { code: "ENOSPC" }));
  await expect(store.write("backup", Readable.from(pieces))).rejects.toMatchObject({
    code: "ENOSPC",
    path: store.pathOf("backup"),
  });
  expect(await readdir(directory)).toEqual([]);
});
