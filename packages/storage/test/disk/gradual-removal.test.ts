import {
  closeSync,
  fstatSync,
  linkSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  GradualRemoval,
  removalSliceBytes,
  removeGradually,
} from "../../src/disk/files/gradual-removal.ts";
import { sectorBytes } from "../../src/disk/formats/file-header.ts";

const freedBytes = 2 * removalSliceBytes + 100;
const sizeBytes = sectorBytes + freedBytes;

/**
 * Creates, in a folder of its own, a file that is larger than two slices. A slice is the amount freed in one step. `sizeNow`
 * returns the file's size even after the file is unlinked.
 */
function largeFile(): { home: string; path: string; sizeNow: () => number } {
  const home = mkdtempSync(`${tmpdir()}/ferrite-removal-`);
  const path = `${home}/large`;
  writeFileSync(path, "");
  truncateSync(path, sizeBytes);
  const descriptor = openSync(path, "r");
  onTestFinished(() => {
    closeSync(descriptor);
    rmSync(home, { recursive: true });
  });
  return { home, path, sizeNow: () => fstatSync(descriptor).size };
}

async function removeBetweenWrites(path: string): Promise<void> {
  const removal = new GradualRemoval();
  removal.remove(path);
  for (let slices = 0; slices < 3; slices += 1) {
    removal.free(removalSliceBytes);
  }
  expect(removal.leftBytes).toBe(0);
}

describe.each([
  { how: "through the thread pool", remove: removeGradually },
  { how: "between writes", remove: removeBetweenWrites },
])("a file that is removed $how", ({ remove }) => {
  it("is truncated in steps until at most one slice remains, and is then closed", async () => {
    const { home, path, sizeNow } = largeFile();
    await remove(path);
    expect(readdirSync(home)).toEqual([]);
    expect(sizeNow()).toBe(sectorBytes + 100);
  });

  it("keeps its first sector for a reader that has it open", async () => {
    const { path, sizeNow } = largeFile();
    truncateSync(path, removalSliceBytes + 100);
    await remove(path);
    expect(sizeNow()).toBeGreaterThanOrEqual(sectorBytes);
  });

  it("stays intact if it has another hard link", async () => {
    const { home, path } = largeFile();
    linkSync(path, `${home}/kept`);
    await remove(path);
    expect(readdirSync(home)).toEqual(["kept"]);
    expect(statSync(`${home}/kept`).size).toBe(sizeBytes);
  });

  it("leaves its target intact if it is a symbolic link", async () => {
    const { home, path, sizeNow } = largeFile();
    symlinkSync(path, `${home}/link`);
    await remove(`${home}/link`);
    expect(readdirSync(home)).toEqual(["large"]);
    expect(sizeNow()).toBe(sizeBytes);
  });

  it("fails with ENOENT if it does not exist", async () => {
    await expect(remove(`${largeFile().home}/absent`)).rejects.toMatchObject({ code: "ENOENT" });
  });
});

describe("a file removal that frees space in steps between log writes", () => {
  it("unlinks the file immediately, and frees no more space than requested", () => {
    const { home, path, sizeNow } = largeFile();
    const removal = new GradualRemoval();
    removal.remove(path);
    expect([readdirSync(home), sizeNow()]).toEqual([[], sizeBytes]);
    expect(removal.free(100)).toBe(100);
    expect([sizeNow(), removal.leftBytes]).toEqual([sizeBytes - 100, freedBytes - 100]);
    expect(removal.free(Infinity)).toBe(freedBytes - 100);
    expect(removal.free(Infinity)).toBe(0);
  });

  it("frees one file at a time, and closes the previous file when the next one is removed", () => {
    const [first, second] = [largeFile(), largeFile()];
    const removal = new GradualRemoval();
    removal.remove(first.path);
    removal.remove(second.path);
    expect(removal.leftBytes).toBe(freedBytes);
    removal.close();
    expect(removal.leftBytes).toBe(0);
  });
});
