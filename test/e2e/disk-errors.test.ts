/** What a real file system says when it can not keep or give back what it was given, and what the storage makes of it. */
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

function mounted(roomBytes: number): ThinDisk {
  disk = ThinDisk.mount(roomBytes);
  if (disk === null) throw new Error("an ext4 could be mounted a moment ago, and now it can not");
  return disk;
}

function placesOn({ directory }: ThinDisk): RepairPaths {
  const owner = { clusterId: "c", groupId: 0 };
  return {
    log: { ...owner, directory: join(directory, "log"), voteFile: join(directory, "votes") },
    snapshots: { ...owner, directory: join(directory, "snapshots") },
    notePath: join(directory, "repair"),
  };
}

/** Flips a bit of the inode of the one file that was changed last at `changedAtSeconds`. */
function damageInode(image: string, changedAtSeconds: number): void {
  const time = Buffer.alloc(4);
  time.writeUInt32LE(changedAtSeconds);
  const at = readFileSync(image).indexOf(time);
  expect(at).toBeGreaterThan(0);
  const file = openSync(image, "r+");
  writeSync(file, Buffer.of(time[0] ^ 1), 0, 1, at);
  closeSync(file);
}

describe.skipIf(!canMount)("a file on a bad block", () => {
  it("is there: a note about a repair that can not be read says that something is owed", () => {
    const thin = mounted(16 * MEBIBYTE);
    const places = placesOn(thin);
    expect(openRepair(new NodeFileSystem(), places)).toBeNull();
    const changedAtSeconds = 1_234_567_890;
    writeFileSync(places.notePath, "a note");
    utimesSync(places.notePath, changedAtSeconds, changedAtSeconds);
    thin.change((image) => damageInode(image, changedAtSeconds));
    expect(() => readFileSync(places.notePath)).toThrow();
    expect(openRepair(new NodeFileSystem(), places)).toEqual({ floor: "lost", damages: [] });
  });
});

describe.skipIf(!canMount)("a disk that says only at the sync that it is full", () => {
  it("makes writes wait and loses none: what the failed sync has dropped is written again", async () => {
    const thin = mounted(16 * MEBIBYTE);
    const { log } = placesOn(thin);
    const options = { ...log, segmentBytes: 4 * MEBIBYTE };
    const lacked: (string | null)[] = [];
    const { writer } = await openLog(options, {
      onFailure: (error) => expect.unreachable(error.message),
      onSpace: (lacks) => lacked.push(lacks),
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
    await until("the first write is there", () => durable === 1);
    thin.fill();
    for (let tries = 0; lacked.length === 0 && tries < 200; tries++) {
      write();
      await until("it is there, or waits", () => durable === submitted || lacked.length > 0);
    }
    expect(lacked).toEqual(["room"]);
    for (let more = 0; more < 60; more++) write();
    thin.relieve();
    await until("all writes are there", () => durable === submitted);
    await until("there is room again", () => lacked.at(-1) === null);
    await new Promise<void>((resolve) => writer.close(resolve));
    // Mounted anew, so that it is the disk that answers and not the memory.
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
