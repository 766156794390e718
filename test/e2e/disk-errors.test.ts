/** How the storage layer handles read and write errors from a real file system. */
import { closeSync, openSync, readFileSync, utimesSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { NodeFileSystem, openLog, openRepair, type RepairPaths } from "@ferrite/storage";
import { afterEach, describe, expect, it } from "vitest";
import { report, until } from "./harness/cluster.ts";
import { ThinDisk } from "./harness/thin-disk.ts";

const MEBIBYTE = 1024 ** 2;

let disk: ThinDisk | null = ThinDisk.mount(16 * MEBIBYTE);
const canMount = disk !== null;
if (!canMount) report("this user may not mount an ext4: the tests of its errors are skipped");
disk?.unmount();
disk = null;
afterEach(() => {
  disk?.unmount();
  disk = null;
});

function mounted(capacityBytes: number): ThinDisk {
  disk = ThinDisk.mount(capacityBytes);
  if (disk === null) throw new Error("an ext4 could be mounted a moment ago, and now it can not");
  return disk;
}

function pathsOn({ directory }: ThinDisk): RepairPaths {
  const owner = { clusterId: "c", groupId: 0 };
  return {
    log: { ...owner, directory: join(directory, "log"), voteFile: join(directory, "votes") },
    snapshots: { ...owner, directory: join(directory, "snapshots") },
    notePath: join(directory, "repair"),
  };
}

/** Flips a bit in the inode of the only file whose modification time is `changedAtSeconds`. */
function corruptInode(image: string, changedAtSeconds: number): void {
  const time = Buffer.alloc(4);
  time.writeUInt32LE(changedAtSeconds);
  const at = readFileSync(image).indexOf(time);
  expect(at).toBeGreaterThan(0);
  const file = openSync(image, "r+");
  writeSync(file, Buffer.of(time[0] ^ 1), 0, 1, at);
  closeSync(file);
}

describe.skipIf(!canMount)("a file whose inode is corrupt", () => {
  it("is not treated as absent: an unreadable repair marker file still means that a repair is pending", () => {
    const thin = mounted(16 * MEBIBYTE);
    const paths = pathsOn(thin);
    expect(openRepair(new NodeFileSystem(), paths)).toBeNull();
    const changedAtSeconds = 1_234_567_890;
    writeFileSync(paths.notePath, "a note");
    utimesSync(paths.notePath, changedAtSeconds, changedAtSeconds);
    thin.change((image) => corruptInode(image, changedAtSeconds));
    expect(() => readFileSync(paths.notePath)).toThrow();
    expect(openRepair(new NodeFileSystem(), paths)).toEqual({ floor: "lost", damages: [] });
  });
});

describe.skipIf(!canMount)("a disk that reports being full only at fsync", () => {
  it("delays log writes but loses none, because the log rewrites the data that the failed fsync dropped", async () => {
    const thin = mounted(16 * MEBIBYTE);
    const { log } = pathsOn(thin);
    const options = { ...log, segmentBytes: 4 * MEBIBYTE };
    const shortages: (string | null)[] = [];
    const { writer } = await openLog(options, {
      onFailure: (error) => expect.unreachable(error.message),
      onSpace: (lacks) => shortages.push(lacks),
    });
    let submitted = 0;
    let durable = 0;
    const write = (): void => {
      const entry = {
        index: ++submitted,
        term: 1,
        kind: 0 as const,
        data: Buffer.alloc(100_000, submitted),
      };
      writer.submit({ hardState: null, entries: [entry] }, () => durable++);
    };
    write();
    await until("the first write is durable", () => durable === 1);
    thin.fill();
    for (let tries = 0; shortages.length === 0 && tries < 200; tries++) {
      write();
      await until(
        "the write is durable, or waits for space",
        () => durable === submitted || shortages.length > 0,
      );
    }
    expect(shortages).toEqual(["room"]);
    for (let more = 0; more < 60; more++) write();
    thin.freeSpace();
    await until("all writes are durable", () => durable === submitted);
    await until("there is free space again", () => shortages.at(-1) === null);
    await new Promise<void>((resolve) => writer.close(resolve));
    // Remounts, so that reads come from the disk instead of the page cache.
    thin.change(() => undefined);
    const again = await openLog(options, {
      onFailure: (error) => expect.unreachable(error.message),
      onSpace: () => undefined,
    });
    await new Promise<void>((resolve) => again.writer.close(resolve));
    expect(again.recovered.entries).toHaveLength(submitted);
    for (const { index, data } of again.recovered.entries) {
      expect(Buffer.from(data).equals(Buffer.alloc(100_000, index))).toBe(true);
    }
  });
});
