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
import { sectorBytes } from "../../src/disk/formats/segment-format.ts";

const freedBytes = 2 * removalSliceBytes + 100;
const sizeBytes = sectorBytes + freedBytes;

/** A file of more than two slices in a folder of its own; `sizeNow` tells of it also when it has no name. */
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
  it("is cut down to its last slice before it is let go", async () => {
    const { home, path, sizeNow } = largeFile();
    await remove(path);
    expect(readdirSync(home)).toEqual([]);
    expect(sizeNow()).toBe(sectorBytes + 100);
  });

  it("keeps its first sector for somebody who has it open", async () => {
    const { path, sizeNow } = largeFile();
    truncateSync(path, removalSliceBytes + 100);
    await remove(path);
    expect(sizeNow()).toBeGreaterThanOrEqual(sectorBytes);
  });

  it("stays whole under another name", async () => {
    const { home, path } = largeFile();
    linkSync(path, `${home}/kept`);
    await remove(path);
    expect(readdirSync(home)).toEqual(["kept"]);
    expect(statSync(`${home}/kept`).size).toBe(sizeBytes);
  });

  it("is not the file that a symbolic link leads to", async () => {
    const { home, path, sizeNow } = largeFile();
    symlinkSync(path, `${home}/link`);
    await remove(`${home}/link`);
    expect(readdirSync(home)).toEqual(["large"]);
    expect(sizeNow()).toBe(sizeBytes);
  });

  it("has to be there", async () => {
    await expect(remove(`${largeFile().home}/absent`)).rejects.toMatchObject({ code: "ENOENT" });
  });
});

describe("a removal between writes", () => {
  it("takes the name at once, and no more room than it is told", () => {
    const { home, path, sizeNow } = largeFile();
    const removal = new GradualRemoval();
    removal.remove(path);
    expect([readdirSync(home), sizeNow()]).toEqual([[], sizeBytes]);
    expect(removal.free(100)).toBe(100);
    expect([sizeNow(), removal.leftBytes]).toEqual([sizeBytes - 100, freedBytes - 100]);
    expect(removal.free(Infinity)).toBe(freedBytes - 100);
    expect(removal.free(Infinity)).toBe(0);
  });

  it("holds one file: the one before is let go", () => {
    const [first, second] = [largeFile(), largeFile()];
    const removal = new GradualRemoval();
    removal.remove(first.path);
    removal.remove(second.path);
    expect(removal.leftBytes).toBe(freedBytes);
    removal.close();
    expect(removal.leftBytes).toBe(0);
  });
});
