import { crc32 } from "node:zlib";
import { isDeepStrictEqual } from "node:util";
import { describe, expect, it } from "vitest";
import { finishRecord } from "../../src/disk/formats/record-format.ts";
import { segmentHeaderBytes } from "../../src/disk/formats/segment-format.ts";
import { StorageError } from "../../src/disk/errors.ts";
import { FaultFileSystem } from "./fault-file-system.ts";
import {
  directory,
  entries,
  hardState,
  modes,
  openerOf,
  plain,
  segmentPath,
  storageErrorOf,
} from "./log-fixtures.ts";
import { SeededRandom } from "./seeded-random.ts";

describe.each(modes)("recovery of the $mode log", ({ encryption }) => {
  const open = openerOf(encryption);

  /** Returns a fully synced log of a few segments, whose last record spans several sectors. */
  function syncedLog(): { disk: FaultFileSystem; count: number } {
    const disk = new FaultFileSystem();
    const { log } = open(disk);
    let count = 0;
    for (const sizeBytes of [40, 600, 90, 1500, 200, 700, 1300, 60, 60, 1900, 900, 1800]) {
      log.append({ hardState: hardState(count + 1), entries: entries(count + 1, 1, 1, sizeBytes) });
      log.sync();
      count += 1;
    }
    log.prepare();
    log.close();
    return { disk, count };
  }

  function contentsOf(disk: FaultFileSystem): Map<string, Buffer> {
    return new Map(
      disk
        .list(directory)
        .map((name) => [name, Buffer.from(disk.contents(`${directory}/${name}`))]),
    );
  }

  /** Opens a corrupted copy of the disk. */
  function openCorrupted(
    disk: FaultFileSystem,
    path: string,
    corrupt: (bytes: Uint8Array) => void,
  ): { error: StorageError | null; found: unknown[]; filesChanged: boolean } {
    const copy = disk.copy();
    corrupt(copy.contents(path));
    const before = contentsOf(copy);
    try {
      return { error: null, found: plain(open(copy).recovered.entries), filesChanged: true };
    } catch (error) {
      if (!(error instanceof StorageError)) {
        throw error;
      }
      return { error, found: [], filesChanged: !isDeepStrictEqual(contentsOf(copy), before) };
    }
  }

  it("R58: either reports a changed byte anywhere in a synced log or returns all entries intact, and never drops an entry silently", () => {
    const { disk, count } = syncedLog();
    const intact = plain(open(disk.copy()).recovered.entries);
    expect(intact).toHaveLength(count);
    const paths = disk.list(directory).map((name) => `${directory}/${name}`);
    expect(paths.length).toBeGreaterThan(3);
    let reported = 0;
    for (const path of paths) {
      for (let at = 0; at < disk.contents(path).length; at += at < 2500 ? 7 : 37) {
        const mask = [0x01, 0x80, 0xff][at % 3];
        const { error, found, filesChanged } = openCorrupted(disk, path, (bytes) => {
          bytes[at] = bytes[at] ^ mask;
        });
        const isHarmless = error === null && isDeepStrictEqual(found, intact);
        const isReported =
          error !== null &&
          !filesChanged &&
          error.message.includes(`file ${path}, byte offset ${error.offsetBytes}`);
        expect(isHarmless || isReported, `byte ${at} of ${path}: ${error?.message}`).toBe(true);
        reported += isReported ? 1 : 0;
      }
    }
    expect(reported).toBeGreaterThan(500);
  });

  it("R58: reports a zeroed sector in a record other than the last, with its offset", () => {
    const { disk } = syncedLog();
    const { error } = openCorrupted(disk, segmentPath(1), (bytes) => {
      bytes.fill(0, 512, 1024);
    });
    expect(error?.code).toBe("damaged");
    expect(error?.offsetBytes).toBe(512);
  });

  it("R58: reports a lost record header in the last segment if a later record is intact", () => {
    const disk = new FaultFileSystem();
    const { log } = open(disk);
    log.append({ hardState: null, entries: entries(1, 1) });
    log.sync();
    const at = log.suspend().active.endBytes;
    const again = open(disk);
    for (const index of [2, 3]) {
      again.log.append({ hardState: null, entries: entries(index, 1, 1, 700) });
      again.log.sync();
    }
    again.log.close();
    disk.contents(segmentPath(1)).fill(0, at, at + 512);
    const error = storageErrorOf(() => open(disk));
    expect(error.code).toBe("damaged");
    expect(error.offsetBytes).toBe(at);
    expect(error.message).toContain("a later record is intact");
  });

  it("treats a last record with a missing sector as a torn write", () => {
    const disk = new FaultFileSystem();
    const { log } = open(disk);
    log.append({ hardState: null, entries: entries(1, 1, 1, 100) });
    log.sync();
    log.append({ hardState: null, entries: entries(2, 1, 1, 2000) });
    log.sync();
    log.close();
    const bytes = disk.contents(segmentPath(1));
    bytes.fill(0, 1536, 2048);
    const { recovered } = open(disk);
    expect(plain(recovered.entries)).toEqual(plain(entries(1, 1, 1, 100)));
    expect(recovered.tornTailBytes).toBeGreaterThan(1000);
  });

  it("R14: truncates a last record that is torn at any byte, and never reads its remains again", () => {
    const disk = new FaultFileSystem();
    const { log } = open(disk);
    log.append({ hardState: hardState(1), entries: entries(1, 3) });
    log.sync();
    const start = contentEnd(disk.contents(segmentPath(1)));
    log.append({ hardState: hardState(2), entries: entries(4, 3, 1, 300) });
    log.sync();
    log.close();
    const end = contentEnd(disk.contents(segmentPath(1)));
    expect(end - start).toBeGreaterThan(900);
    for (let cut = start; cut < end; cut += 1) {
      const copy = disk.copy();
      copy.contents(segmentPath(1)).fill(0, cut);
      const again = open(copy);
      // A record with its complete body but without its end mark may count as intact.
      const isIntact = cut > end - 64 && again.recovered.entries.length === 6;
      expect(again.recovered.entries).toHaveLength(isIntact ? 6 : 3);
      expect(again.recovered.hardState).toEqual(hardState(isIntact ? 2 : 1));
      // Writes a short record over the long torn one, whose remains must not reappear.
      again.log.append({ hardState: null, entries: entries(4, 1, 3) });
      again.log.sync();
      const last = open(copy).recovered;
      expect(plain(last.entries)).toEqual(plain([...entries(1, 3), ...entries(4, 1, 3)]));
      expect(last.tornTailBytes).toBe(0);
    }
  });

  it("R23: keeps the entries recovered after a process crash, even if power is lost later", () => {
    for (let seed = 0; seed < 40; seed += 1) {
      const disk = new FaultFileSystem();
      const { log } = open(disk);
      log.append({ hardState: hardState(1), entries: entries(1, 2, 1, 600) });
      // The process crashes between the write and its sync.
      disk.stepsLeft = 1;
      expect(storageErrorOf(() => log.sync()).code).toBe("deviceFailed");
      disk.stepsLeft = null;
      expect(open(disk).recovered.entries).toHaveLength(2);
      disk.crash(new SeededRandom(seed));
      const { recovered } = open(disk);
      expect(recovered.entries).toHaveLength(2);
      expect(recovered.hardState).toEqual(hardState(1));
    }
  });

  it("R10: refuses a log that does not reach back to the snapshot", () => {
    const disk = new FaultFileSystem();
    const { log } = open(disk);
    log.reset({ index: 100, term: 2 });
    log.append({ hardState: null, entries: entries(101, 5, 2) });
    log.sync();
    log.close();
    const error = storageErrorOf(() => open(disk, { after: { index: 70, term: 1 } }));
    expect(error.code).toBe("logGap");
    expect(error.message).toContain("ends at index 70, the log begins at index 101");
    expect(storageErrorOf(() => open(disk)).code).toBe("logGap");
    expect(open(disk, { after: { index: 103, term: 2 } }).recovered.entries).toHaveLength(2);
  });

  it("R10: succeeds after a crash at any step of resetting the log to a snapshot", () => {
    let finished = false;
    for (let steps = 0; !finished; steps += 1) {
      const disk = new FaultFileSystem();
      const { log } = open(disk);
      log.append({ hardState: hardState(2), entries: entries(1, 8, 1, 900) });
      log.sync();
      disk.stepsLeft = steps;
      try {
        log.reset({ index: 300, term: 5 });
        finished = true;
      } catch {
        finished = false;
      }
      expect(finished || disk.stepsLeft === 0).toBe(true);
      disk.stepsLeft = null;
      const after = { index: 300, term: 5 };
      const again = open(disk, { after });
      expect(again.recovered.entries).toEqual([]);
      expect(again.recovered.hardState).toEqual(hardState(2));
      again.log.append({ hardState: null, entries: entries(301, 1, 5) });
      again.log.sync();
      expect(open(disk, { after }).recovered.entries).toHaveLength(1);
    }
  });

  it("discards a log that conflicts with the snapshot or ends before it", () => {
    const disk = new FaultFileSystem();
    const { log } = open(disk);
    log.append({ hardState: hardState(3), entries: entries(1, 10, 2) });
    log.sync();
    log.close();
    for (const after of [
      { index: 5, term: 3 },
      { index: 11, term: 2 },
    ]) {
      const copy = disk.copy();
      const again = open(copy, { after });
      expect(again.recovered.entries).toEqual([]);
      again.log.append({ hardState: null, entries: entries(after.index + 1, 2, 4) });
      again.log.sync();
      const expected = plain(entries(after.index + 1, 2, 4));
      expect(plain(open(copy, { after }).recovered.entries)).toEqual(expected);
    }
    expect(open(disk.copy(), { after: { index: 5, term: 2 } }).recovered.entries).toHaveLength(5);
  });

  it("reports missing segments in the middle, at the end, or everywhere", () => {
    const { disk } = syncedLog();
    const last = disk.list(directory).length;
    const middle = disk.copy();
    middle.discard(segmentPath(2));
    expect(storageErrorOf(() => open(middle)).message).toContain(
      "00000000000000000002.log is missing",
    );
    const end = disk.copy();
    end.discard(segmentPath(last));
    end.discard(segmentPath(last - 1));
    const error = storageErrorOf(() => open(end));
    expect(error.code).toBe("segmentMissing");
    const all = new FaultFileSystem();
    expect(storageErrorOf(() => open(all, { after: { index: 7, term: 1 } })).code).toBe(
      "segmentMissing",
    );
  });

  it("refuses a missing first segment that the snapshot does not cover", () => {
    const { disk } = syncedLog();
    disk.discard(segmentPath(1));
    expect(storageErrorOf(() => open(disk)).code).toBe("logGap");
  });

  it("refuses a segment that belongs to another cluster or Raft group, has the wrong file name, or has a later format version", () => {
    const { disk } = syncedLog();
    const code = (action: () => unknown): string => storageErrorOf(action).code;
    const foreign = storageErrorOf(() => open(disk.copy(), { clusterId: "another" }));
    expect(foreign.code).toBe("foreignCluster");
    expect(foreign.message).toContain("another");
    expect(code(() => open(disk.copy(), { groupId: 1 }))).toBe("foreignGroup");
    const swapped = disk.copy();
    swapped.put(segmentPath(2), disk.contents(segmentPath(1)));
    expect(code(() => open(swapped))).toBe("damaged");
    const later = disk.copy();
    laterRecordVersion(later.contents(segmentPath(1)));
    const error = storageErrorOf(() => open(later));
    expect(error.code).toBe("unknownVersion");
    expect(error.offsetBytes).toBe(segmentHeaderBytes);
  });

  it("reports a truncated segment", () => {
    const { disk } = syncedLog();
    disk.put(segmentPath(1), disk.contents(segmentPath(1)).slice(0, 3000));
    expect(storageErrorOf(() => open(disk)).code).toBe("damaged");
  });

  it("does not mistake a client's value for a record", () => {
    const disk = new FaultFileSystem();
    const { log } = open(disk);
    log.append({ hardState: null, entries: entries(1, 1) });
    log.sync();
    const start = contentEnd(disk.contents(segmentPath(1)));
    // This value imitates log records at every 64-byte offset. The imitations are valid except that they lack the segment's random
    // salt.
    const data = new Uint8Array(1600);
    for (let at = 0; at + 128 <= data.length; at += 64) {
      finishRecord(data.subarray(at, at + 128), {
        seal: false,
        sequence: 9,
        firstIndex: 2,
        entryCount: 0,
        bodyBytes: 0,
        hardStateBytes: 0,
        segmentNumber: 1,
        position: start + 64 + 16 + at,
        previousChecksum: 0,
        salt: 0,
      });
    }
    log.append({ hardState: null, entries: [{ index: 2, term: 1, kind: 0, data }] });
    log.sync();
    log.close();
    disk.contents(segmentPath(1)).fill(0, start, start + 64);
    expect(open(disk).recovered.entries).toHaveLength(1);
  });
});

function contentEnd(bytes: Uint8Array): number {
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}

/** Turns the first record into version 2 with a valid checksum, as a later release would write it. */
function laterRecordVersion(bytes: Uint8Array): void {
  const at = segmentHeaderBytes;
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const salt = view.getUint32(56, true);
  bytes[at + 4] = 2;
  view.setUint32(at + 56, crc32(bytes.subarray(at, at + 56), salt), true);
}
