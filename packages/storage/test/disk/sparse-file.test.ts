import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import type { Entry } from "@ferrite/raft";
import { afterAll, describe, expect, it } from "vitest";
import { NodeFileSystem } from "../../src/disk/files/node-file-system.ts";
import { hasRoomForHoles, mayBeSparse } from "../../src/disk/files/sparse-file.ts";
import { endOfContent } from "../../src/disk/log/record-scan.ts";
import type { SegmentedLog } from "../../src/disk/log/segmented-log.ts";
import { entries, modes, open, plain, storageErrorOf } from "./log-fixtures.ts";

const mebibyte = 1024 * 1024;
const home = mkdtempSync(`${tmpdir()}/ferrite-sparse-`);
afterAll(() => rmSync(home, { recursive: true }));

writeFileSync(`${home}/probe`, new Uint8Array(4096));
const isSupported = mayBeSparse(`${home}/probe`, 8 * mebibyte);
const fileSystem = new NodeFileSystem();

function isSparse(path: string): boolean {
  const { blocks, size } = statSync(path);
  return blocks * 512 < size;
}

function newestSegment(directory: string): string {
  return `${directory}/${readdirSync(directory).toSorted().at(-1)}`;
}

/** One record for each size. */
function write(log: SegmentedLog, sizes: readonly number[]): Entry[] {
  return sizes.flatMap((sizeBytes) => {
    const written = entries(log.lastIndex + 1, 1, 1, sizeBytes);
    log.append({ entries: written, hardState: null });
    log.sync();
    log.prepare();
    return written;
  });
}

/** Enough to fill the first segment of 4 MiB and to begin the second. */
const largeSizes = Array.from({ length: 15 }, () => 300_001);

it("leaves holes only while the disk has 1 GiB and room for 16 such files", () => {
  expect(hasRoomForHoles(1024 * mebibyte, 4 * mebibyte)).toBe(true);
  expect(hasRoomForHoles(1023 * mebibyte, 4 * mebibyte)).toBe(false);
  expect(hasRoomForHoles(2047 * mebibyte, 128 * mebibyte)).toBe(false);
});

describe.runIf(isSupported)("a sparse file", () => {
  it("holds what was appended and zeros behind it, also when writes are repeated", () => {
    const path = `${home}/appended`;
    const expected = Buffer.alloc(8 * mebibyte);
    const handle = fileSystem.open(path, "create");
    handle.reserve(4096);
    expect(handle.extendSparsely!(expected.length + 1)).toBe(false);
    expect(handle.extendSparsely!(expected.length)).toBe(true);
    const sizes = [64, 3520, 64, 4032, 4096, 100_032, 64, 2 * mebibyte, 64, 5 * mebibyte + 64, 64];
    let position = 512;
    for (const [number, size] of [...sizes, Infinity].entries()) {
      const bytes = Buffer.alloc(Math.min(size, expected.length - position), `part ${number}`);
      handle.append!(bytes, position);
      if (number % 3 === 0) handle.append!(bytes, position);
      position += bytes.copy(expected, position);
      // As `rewrapFile` does, through another descriptor.
      const other = fileSystem.open(path, "readWrite");
      other.write(expected.fill(number + 1, 280, 352).subarray(280, 352), 280);
      other.close();
      expect(readFileSync(path).equals(expected), `after part ${number}`).toBe(true);
    }
    handle.close();
  });
});

describe.runIf(isSupported).each(modes)("a $mode log with large records", ({ encryption }) => {
  function sparseLog() {
    const directory = mkdtempSync(`${home}/log-`);
    const options = { directory, encryption, segmentBytes: 8 * mebibyte };
    const { log } = open(fileSystem, options);
    const written = write(log, largeSizes);
    const path = newestSegment(directory);
    expect(isSparse(path)).toBe(true);
    return { log, options, path, written };
  }

  it("recovers records of any size from a sparse segment, and continues it", () => {
    const { log, options, written } = sparseLog();
    written.push(...write(log, [40, 5000, 100_000, 40]));
    log.close();
    const second = open(fileSystem, options).log;
    written.push(...write(second, [40, 100_000, 9 * mebibyte, 40]));
    second.close();
    const { log: third, recovered } = open(fileSystem, options);
    third.close();
    expect(recovered.tornTailBytes).toBe(0);
    expect(plain(recovered.entries)).toEqual(plain(written));
  });

  it("fills the next segment with zeros again when records have become small", () => {
    const { log, options } = sparseLog();
    write(
      log,
      Array.from({ length: 20 }, () => 40),
    );
    log.roll();
    for (let step = 0; step < 100 && log.isRolling; step += 1) log.prepare();
    expect(log.segmentCount).toBe(3);
    log.close();
    expect(isSparse(newestSegment(options.directory))).toBe(false);
  });

  it("cuts off a last record whose end is still a hole", () => {
    const { log, options, path, written } = sparseLog();
    log.close();
    const bytes = readFileSync(path);
    const handle = fileSystem.open(path, "readWrite");
    handle.truncate(endOfContent(bytes, 0) - 100_000);
    handle.truncate(bytes.length);
    handle.close();
    const { log: second, recovered } = open(fileSystem, options);
    second.close();
    expect(recovered.tornTailBytes).toBeGreaterThan(0);
    expect(plain(recovered.entries)).toEqual(plain(written.slice(0, -1)));
  });

  it("reports a changed byte in the last record as corruption", () => {
    const { log, options, path } = sparseLog();
    log.close();
    const bytes = readFileSync(path);
    const at = endOfContent(bytes, 0) - 100_000;
    const handle = fileSystem.open(path, "readWrite");
    handle.write(Uint8Array.of(bytes[at] ^ 1), at);
    handle.close();
    expect(storageErrorOf(() => open(fileSystem, options)).code).toBe("damaged");
  });
});
