import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { describe, expect, it } from "vitest";
import type { FileHandle } from "../../src/disk/files/file-system.ts";
import { NodeFileSystem } from "../../src/disk/files/node-file-system.ts";
import { spaceAllocation } from "../../src/disk/files/space-allocation.ts";
import { FaultFileSystem } from "./fault-file-system.ts";
import { entries, modes, open, plain, storageErrorOf } from "./log-fixtures.ts";

const MIB = 1024 * 1024;

/**
 * Counts written bytes. Like ext4, it can fail a sync with ENOSPC and then lose all writes to that file until the file's space is
 * allocated again.
 */
class ObservedFileSystem extends FaultFileSystem {
  writtenBytes = 0;
  allocatedBytes = 0;
  canAllocate = true;
  isNextSyncFull = false;

  override open(...request: Parameters<FaultFileSystem["open"]>): FileHandle {
    const handle = super.open(...request);
    let losesWrites = false;
    return {
      ...handle,
      write: (bytes, position) => {
        this.writtenBytes += bytes.length;
        losesWrites ||= this.isNextSyncFull;
        if (!losesWrites) handle.write(bytes, position);
      },
      sync: () => {
        if (!this.isNextSyncFull) return handle.sync();
        this.isNextSyncFull = false;
        throw Object.assign(new Error("ENOSPC"), { code: "ENOSPC" });
      },
      allocate: (startBytes, endBytes) => {
        if (!this.canAllocate) return false;
        losesWrites = false;
        this.allocatedBytes += endBytes - startBytes;
        return handle.allocate(startBytes, endBytes);
      },
    };
  }
}

function writeRecords(fileSystem: ObservedFileSystem, count: number, sizeBytes: number) {
  const { log } = open(fileSystem, { segmentBytes: 2 * MIB });
  fileSystem.writtenBytes = 0;
  for (let index = 1; index <= count; index++) {
    log.append({ hardState: null, entries: entries(index, 1, 1, sizeBytes) });
    log.sync();
    log.prepare();
  }
  log.close();
  expect(open(fileSystem).recovered.entries).toHaveLength(count);
  return fileSystem.writtenBytes / (count * sizeBytes);
}

describe("the disk space of a log segment", () => {
  it("is preallocated without writing zeros if records are large, so that each byte is written only once", () => {
    expect(writeRecords(new ObservedFileSystem(), 40, 600_000)).toBeLessThan(1.15);
  });

  it("is prefilled with zeros if records are small", () => {
    const fileSystem = new ObservedFileSystem();
    expect(writeRecords(fileSystem, 50, 100_000)).toBeGreaterThan(1.8);
    expect(fileSystem.allocatedBytes).toBe(0);
  });

  it("is filled with zeros a little ahead of small records that follow large ones", () => {
    const fileSystem = new ObservedFileSystem();
    const { log } = open(fileSystem, { segmentBytes: 4 * MIB });
    const written = [...entries(1, 8, 1, 900_000), ...entries(9, 20)];
    for (const entry of written) {
      if (entry.index === 9) fileSystem.writtenBytes = 0;
      log.append({ hardState: null, entries: [entry] });
      log.sync();
      log.prepare();
    }
    log.close();
    expect(fileSystem.writtenBytes).toBeGreaterThan(MIB / 2);
    expect(fileSystem.writtenBytes).toBeLessThan(1.1 * MIB);
    expect(plain(open(fileSystem).recovered.entries)).toEqual(plain(written));
  });

  it("is prefilled with zeros if the file system does not support preallocation", () => {
    const fileSystem = new ObservedFileSystem();
    fileSystem.canAllocate = false;
    expect(writeRecords(fileSystem, 20, 600_000)).toBeGreaterThan(1.9);
  });

  it.each(modes)(
    "is allocated again after a sync failed for lack of space ($mode)",
    ({ encryption }) => {
      const fileSystem = new ObservedFileSystem();
      const { log } = open(fileSystem, { encryption });
      log.append({ hardState: null, entries: entries(1, 2) });
      fileSystem.isNextSyncFull = true;
      expect(storageErrorOf(() => log.sync()).code).toBe("noSpace");
      log.sync();
      log.close();
      expect(plain(open(fileSystem, { encryption }).recovered.entries)).toEqual(
        plain(entries(1, 2)),
      );
    },
  );
});

describe.runIf(process.platform === "linux")("preallocating space on the real disk", () => {
  it("zeroes the range and extends the file, or changes nothing if the file system does not support it", () => {
    using folder = mkdtempDisposableSync(`${tmpdir()}/ferrite-allocation-`);
    const path = `${folder.path}/file`;
    const handle = new NodeFileSystem(null, null, spaceAllocation()).open(path, "create");
    const written = Buffer.alloc(10_000, 1);
    handle.write(written, 0);
    const expected = handle.allocate(100, MIB)
      ? Buffer.concat([written.subarray(0, 100)], MIB)
      : written;
    handle.close();
    expect(readFileSync(path).equals(expected)).toBe(true);
  });

  it("returns false for a file that does not support allocation", () => {
    const handle = new NodeFileSystem(null, null, spaceAllocation()).open("/dev/null", "readWrite");
    expect(handle.allocate(0, MIB)).toBe(false);
    handle.close();
  });

  it("throws the operating system's error for an invalid file descriptor", () => {
    expect(() => spaceAllocation()!(-1, 0, 1)).toThrow(expect.objectContaining({ code: "EBADF" }));
  });
});
