/**
 * Tests the segment files that store cold values (values moved from memory to disk) on a simulated disk: crashes, a full disk, and
 * the use of file descriptors.
 */
import { describe, expect, it } from "vitest";
import { coldOpenFilesMax, coldSliceBytes } from "../../src/disk/cold/cold-files.ts";
import { coldDecryptionBytesMax } from "../../src/disk/cold/cold-reader.ts";
import { coldFileName } from "../../src/disk/formats/cold-file-format.ts";
import { snapshotSyncBytes } from "../../src/disk/snapshots/file-snapshot-sink.ts";
import {
  ColdFiles,
  quarantineAll,
  rewrapFile,
  ScheduledFileSystem,
  type ColdFilesOptions,
  type FileHandle,
} from "../../src/index.ts";
import {
  holds,
  keysOf,
  read,
  remove,
  rewrite,
  sample,
  write,
  type Sample,
} from "./cold-fixtures.ts";
import { FaultFileSystem } from "./fault-file-system.ts";
import { SeededRandom } from "./seeded-random.ts";

const OWNER = { clusterId: "cluster-1", groupId: 0 };
const directory = "/data/cold";

/** Counts descriptors and reads. */
class CountingDisk extends FaultFileSystem {
  descriptorsMax = Infinity;
  descriptors = 0;
  mostDescriptors = 0;
  opens = 0;
  reads = 0;
  longestWriteBytes = 0;
  failsDirectorySyncs = false;
  afterRead: (() => void) | null = null;

  override open(path: string, mode: "create" | "read" | "readWrite"): FileHandle {
    if (this.descriptors >= this.descriptorsMax) {
      throw Object.assign(new Error("EMFILE"), { code: "EMFILE" });
    }
    const handle = super.open(path, mode);
    this.opens += 1;
    this.descriptors += 1;
    this.mostDescriptors = Math.max(this.mostDescriptors, this.descriptors);
    let isOpen = true;
    return {
      ...handle,
      read: (into, position) => {
        if (!isOpen) throw new Error("EBADF");
        this.reads += 1;
        const count = handle.read(into, position);
        const { afterRead } = this;
        this.afterRead = null;
        afterRead?.();
        return count;
      },
      write: (bytes, position) => {
        this.longestWriteBytes = Math.max(this.longestWriteBytes, bytes.length);
        handle.write(bytes, position);
      },
      close: () => {
        isOpen = false;
        this.descriptors -= 1;
      },
    };
  }

  override syncDirectory(path: string): void {
    if (this.failsDirectorySyncs) throw Object.assign(new Error("EIO"), { code: "EIO" });
    super.syncDirectory(path);
  }
}

function open(disk: FaultFileSystem, options: Partial<ColdFilesOptions> = {}): ColdFiles {
  const files = new ScheduledFileSystem(disk, queueMicrotask);
  return ColdFiles.open(disk, { ...OWNER, directory, files, ...options });
}

async function filled(
  count: number,
  options: Partial<ColdFilesOptions> = {},
): Promise<{ disk: CountingDisk; store: ColdFiles; all: Sample[] }> {
  const disk = new CountingDisk();
  const store = open(disk, options);
  const all = Array.from({ length: count }, (_, at) => sample(at + 1, 300));
  for (const each of all) await write(store, each);
  disk.opens = 0;
  return { disk, store, all };
}

async function holdsAll(store: ColdFiles, all: readonly Sample[]): Promise<boolean> {
  return (await Promise.all(all.map((each) => holds(store, each)))).every(Boolean);
}

describe("a crash at any step", () => {
  const encryption = { ...keysOf(1), acceptsPlainFiles: true };
  const stored = sample(1, coldSliceBytes + 700);

  it.each([
    { name: "a plain write", change: write, before: false, after: true, keys: null },
    { name: "an encrypted write", change: write, before: false, after: true, keys: encryption },
    { name: "a replacement", change: write, before: true, after: true, keys: null },
    { name: "a rewrite", change: rewrite, before: true, after: true, keys: encryption },
    { name: "a removal", change: remove, before: true, after: false, keys: null },
  ])(
    "of $name leaves either a complete file or no file",
    async ({ change, before, after, keys }) => {
      let crashes = 0;
      for (let steps = 0, isDone = false; !isDone; steps++) {
        expect(steps).toBeLessThan(20);
        for (let seed = 0; seed < 8; seed++) {
          const disk = new FaultFileSystem();
          if (before) await write(open(disk), stored);
          const store = open(disk, { encryption: keys });
          disk.stepsLeft = steps;
          isDone = await change(store, stored).then(
            () => true,
            () => false,
          );
          if (!isDone) crashes += 1;
          disk.crash(new SeededRandom(100 * steps + seed));
          const reopened = open(disk, { encryption: keys });
          const isThere = reopened.has(stored.segment);
          expect(isDone ? [after] : [before, after]).toContain(isThere);
          expect(disk.list(directory)).toHaveLength(isThere ? 1 : 0);
          expect(!isThere || (await holds(reopened, stored))).toBe(true);
        }
      }
      expect(crashes).toBeGreaterThanOrEqual(16);
    },
  );
});

describe("writing a file of cold values", () => {
  it("leaves no partial file after a full disk or a failed sync, and can be retried", async () => {
    const faults: [string, (disk: CountingDisk, isOn: boolean) => void][] = [
      ["ENOSPC", (disk, isOn) => void (disk.capacityBytes = isOn ? 1400 : Infinity)],
      ["ENOSPC", (disk, isOn) => void (disk.capacityBytes = isOn ? 900 : Infinity)],
      ["EIO", (disk, isOn) => void (disk.failSyncs = isOn)],
      ["EIO", (disk, isOn) => void (disk.failsDirectorySyncs = isOn)],
    ];
    for (const [code, fault] of faults) {
      const { disk, store, all } = await filled(1);
      const stored = sample(2, 2 * coldSliceBytes);
      fault(disk, true);
      await expect(write(store, stored)).rejects.toMatchObject({ code });
      expect(() => store.writeSync(stored.segment, stored.bytes)).toThrow(code);
      await expect(write(store, all[0])).rejects.toMatchObject({ code });
      expect(store.list()).toEqual([all[0].segment]);
      expect(disk.list(directory)).toHaveLength(1);
      expect(disk.descriptors).toBe(0);
      fault(disk, false);
      await write(store, stored);
      expect(await holdsAll(store, [...all, stored])).toBe(true);
    }
  });

  it("is split into slices with intermediate syncs, and reading the large encrypted file back is also split into steps", async () => {
    const { disk, store } = await filled(0, { encryption: keysOf(1) });
    const stored = sample(1, snapshotSyncBytes + 1);
    await write(store, stored);
    expect(disk.fileSyncs).toBe(2);
    expect(disk.longestWriteBytes).toBe(coldSliceBytes + 16 * 16);
    expect(await holds(store, stored)).toBe(true);
    expect(disk.reads).toBe(1 + snapshotSyncBytes / coldDecryptionBytesMax + 1);
  });
});

describe("reads of cold values", () => {
  it.each([null, keysOf(1)])(
    "open a file once, and then take one system call each",
    async (encryption) => {
      const { disk, store, all } = await filled(1, { encryption });
      expect(await holdsAll(store, [all[0], all[0], all[0]])).toBe(true);
      expect([disk.opens, disk.reads]).toEqual([1, 4]);
      const range = { segment: all[0].segment, offsetBytes: 5, lengthBytes: 9 };
      for (let round = 0; round < 3; round++) store.readSync(range);
      expect([disk.opens, disk.reads]).toEqual([2, 8]);
    },
  );

  it("never call back before they return", async () => {
    const { store, all } = await filled(1);
    await read(store, all[0]);
    for (const lengthBytes of [0, 1, 301]) {
      const order: string[] = [];
      await new Promise((resolve) => {
        const range = { segment: all[0].segment, offsetBytes: 0, lengthBytes };
        store.read(range, () => resolve(order.push("done")));
        order.push("returned");
      });
      expect(order).toEqual(["returned", "done"]);
    }
  });

  it("keep no more files open than the limit, however many run at once", async () => {
    const { disk, store, all } = await filled(coldOpenFilesMax + 50);
    expect(await holdsAll(store, [...all, ...all])).toBe(true);
    expect(disk.mostDescriptors).toBe(coldOpenFilesMax);
    store.close();
    await expect.poll(() => disk.descriptors).toBe(0);
  });

  it("close the least recently used file when the limit on open files is reached", async () => {
    const { disk, store, all } = await filled(3, { openFilesMax: 2 });
    for (const at of [0, 1, 0, 2, 0]) await read(store, all[at]);
    expect(disk.opens).toBe(3);
  });

  it("finish even if the store is closed meanwhile, or an earlier read finds its file missing", async () => {
    const { disk, store, all } = await filled(3, { openFilesMax: 1 });
    const missing = read(store, sample(9, 1));
    const reading = holdsAll(store, all);
    await expect(missing).rejects.toMatchObject({ code: "ENOENT" });
    store.close();
    expect(await reading).toBe(true);
    store.close();
    await expect.poll(() => disk.descriptors).toBe(0);
  });

  it("share the few file descriptors that the process has left with each other and with a write", async () => {
    const { disk, store, all } = await filled(20);
    disk.descriptorsMax = 0;
    const failed = await Promise.allSettled(all.map((each) => read(store, each)));
    expect(failed).toMatchObject(all.map(() => ({ reason: { code: "EMFILE" } })));
    disk.descriptorsMax = 2;
    expect(await holdsAll(store, all)).toBe(true);
    expect(disk.descriptors).toBe(2);
    await write(store, sample(21, 300));
  });

  it("that are synchronous can take over an idle descriptor of asynchronous reads when no descriptor is left, and vice versa", async () => {
    const { disk, store, all } = await filled(3);
    disk.descriptorsMax = 1;
    const { segment, bytes } = all[1];
    expect(await holds(store, all[0])).toBe(true);
    expect(store.readSync({ segment, offsetBytes: 0, lengthBytes: bytes.length })).toEqual(bytes);
    expect(await holds(store, all[2])).toBe(true);
  });

  it("survive a key rotation that completes while the header is being read", async () => {
    const { disk, store, all } = await filled(1, { encryption: keysOf(1) });
    disk.afterRead = () => {
      rewrapFile(disk, `${directory}/${coldFileName(all[0].segment)}`, keysOf(2, 1));
      store.useKeys(keysOf(2));
    };
    expect(await holds(store, all[0])).toBe(true);
    expect(disk.afterRead).toBeNull();
  });
});

it("quarantining a node's data, as happens before it gets a new node ID, sets aside the encrypted files of cold values and keeps the plaintext ones", async () => {
  const { disk, all } = await filled(1);
  const encrypted = sample(2, 300);
  await write(open(disk, { encryption: keysOf(1) }), encrypted);
  quarantineAll(disk, {
    log: { ...OWNER, directory: "/data/log" },
    snapshots: { ...OWNER, directory: "/data/snapshots" },
    cold: { directory },
    notePath: "/data/repair",
  });
  disk.crash(new SeededRandom(1));
  expect(open(disk).list()).toEqual([all[0].segment]);
  expect(disk.list(directory)).toContain(`${coldFileName(encrypted.segment)}.damaged-1`);
});
