import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeFileSystem } from "@ferrite/storage";
import { expect, it, onTestFinished } from "vitest";
import { finishSwap } from "../../../src/app/backup/recover-survivor.ts";
import { isHalfRecovered } from "../../../src/app/startup/identity/identity.ts";

const PARTS = ["genesis.json", "identity.json", "log", "snapshots", "votes"];
/**
 * Swapping in the recovered data renames each item of PARTS twice (the old copy out, the new copy in), and moves the `repair`
 * directory aside once.
 */
const RENAMES = 2 * PARTS.length + 1;

class CrashingFileSystem extends NodeFileSystem {
  renamesLeft = Infinity;

  override rename(from: string, to: string): void {
    if (this.renamesLeft-- === 0) throw new Error("the process ends");
    super.rename(from, to);
  }
}

function fill(directory: string, names: readonly string[], text: string): void {
  mkdirSync(directory, { recursive: true });
  for (const name of names) writeFileSync(join(directory, name), text);
}

function filesIn(directory: string): readonly string[] {
  return readdirSync(directory, { withFileTypes: true })
    .map(
      (entry) =>
        `${entry.name} ${entry.isFile() ? readFileSync(join(directory, entry.name), "utf8") : "/"}`,
    )
    .toSorted();
}

it.each(Array.from({ length: RENAMES }, (_, count) => count))(
  "replacing a data directory's contents with recovered data resumes correctly after a crash that followed %i renames",
  (count) => {
    const directory = mkdtempSync(join(tmpdir(), "ferrite-exchange-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    fill(directory, [...PARTS, "repair"], "old");
    fill(join(directory, "before-recovery-1"), PARTS, "older");
    fill(join(directory, "recovered"), PARTS, "new");
    const fileSystem = new CrashingFileSystem();
    fileSystem.renamesLeft = count;
    expect(() => finishSwap(fileSystem, directory)).toThrow("the process ends");
    expect(isHalfRecovered(fileSystem, directory)).toBe(true);

    const aside = finishSwap(fileSystem, directory);
    const folders = ["before-recovery-1 /", "before-recovery-2 /"];
    expect(filesIn(directory)).toEqual([...folders, ...PARTS.map((name) => `${name} new`)]);
    expect(filesIn(aside)).toEqual([...PARTS, "repair"].toSorted().map((name) => `${name} old`));
  },
);

it.each(Array.from({ length: 2 * PARTS.length + 1 }, (_, count) => count))(
  "the `cold` folder (values stored on disk) that exists only in the recovered data is kept when the replacement resumes after %i renames",
  (count) => {
    const directory = mkdtempSync(join(tmpdir(), "ferrite-exchange-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    fill(directory, PARTS, "old");
    fill(join(directory, "recovered"), PARTS, "new");
    fill(join(directory, "recovered/cold"), ["segment"], "new");
    const fileSystem = new CrashingFileSystem();
    fileSystem.renamesLeft = count;
    expect(() => finishSwap(fileSystem, directory)).toThrow("the process ends");
    finishSwap(fileSystem, directory);
    expect(filesIn(join(directory, "cold"))).toEqual(["segment new"]);
  },
);
