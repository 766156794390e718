import { execFileSync } from "node:child_process";
import { fdatasyncSync, fstatSync, readdirSync, statSync, symlinkSync } from "node:fs";
import { mkdtemp, open, readdir, readFile, rm, type FileHandle } from "node:fs/promises";
import { tmpdir } from "node:os";
import { Readable } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { FolderStore } from "../../src/backup/backup-store.ts";

const pieces = Array.from({ length: 9 }, (_, index) => Buffer.alloc(1024 * 1024, index));

function isIn(directory: string, file: FileHandle): boolean {
  const { ino } = fstatSync(file.fd);
  const inodeOf = (name: string) =>
    statSync(`${directory}/${name}`, { throwIfNoEntry: false })?.ino;
  return readdirSync(directory).some((name) => inodeOf(name) === ino);
}

async function temporaryFolder(): Promise<string> {
  const directory = await mkdtemp(`${tmpdir()}/ferrite-folder-`);
  onTestFinished(() => rm(directory, { recursive: true }));
  return directory;
}

async function watchedFolder() {
  const directory = await temporaryFolder();
  const handle = await open(directory, "r");
  await handle.close();
  const syncs = vi.fn<() => Promise<void>>();
  const allSyncs = vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, "datasync");
  allSyncs.mockImplementation(async function (this: FileHandle) {
    fdatasyncSync(this.fd);
    // Counts only syncs of files in this directory, because an earlier test in the same process may still be syncing its own file.
    if (isIn(directory, this)) await syncs();
  });
  return { directory, syncs, store: new FolderStore(directory) };
}

test("FolderStore syncs a backup file to disk after every 4 MiB that it writes", async () => {
  const { store, syncs } = await watchedFolder();
  await new FolderStore(await temporaryFolder()).write("other", Readable.from(pieces));
  expect(await store.write("backup", Readable.from(pieces))).toBe(9 * 1024 * 1024);
  expect(syncs).toHaveBeenCalledTimes(2);
  expect((await readFile(store.pathOf("backup"))).equals(Buffer.concat(pieces))).toBe(true);
});

test("FolderStore leaves no file behind if a sync fails in the middle of a write", async () => {
  const { directory, store, syncs } = await watchedFolder();
  syncs.mockRejectedValueOnce(Object.assign(new Error("no space left"), { code: "ENOSPC" }));
  await expect(store.write("backup", Readable.from(pieces))).rejects.toMatchObject({
    code: "ENOSPC",
    path: store.pathOf("backup"),
  });
  expect(await readdir(directory)).toEqual([]);
});

test("FolderStore overwrites a regular file or a symlink to one, but refuses a FIFO or a symlink to /dev/fd", async () => {
  const store = new FolderStore(await temporaryFolder());
  const write = (name: string): Promise<number> =>
    store.write(name, Readable.from([Buffer.from("new")]));
  const file = await open(store.pathOf("file"), "w");
  onTestFinished(() => file.close());
  execFileSync("mkfifo", [store.pathOf("pipe")]);
  symlinkSync(`/dev/fd/${file.fd}`, store.pathOf("stdout"));
  symlinkSync("file", store.pathOf("link"));
  for (const name of ["pipe", "stdout"]) {
    await expect(write(name)).rejects.toThrow(`${name} is not a regular file`);
  }
  expect([await write("link"), await write("file")]).toEqual([3, 3]);
});
