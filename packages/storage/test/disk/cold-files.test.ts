/** Tests the segment files that store cold values (values moved from memory to disk) on a real disk. */
import { createHash } from "node:crypto";
import { copyFileSync, existsSync, mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { describe, expect, it, onTestFinished } from "vitest";
import { coldDecryptionBytesMax } from "../../src/disk/cold/cold-reader.ts";
import { coldBlockBytes, coldFileName } from "../../src/disk/formats/cold-file-format.ts";
import { ColdFiles, NodeFileSystem, rewrapFile, type ColdFilesOptions } from "../../src/index.ts";
import {
  holds,
  keysOf,
  read,
  remove,
  rewrite,
  sample,
  sampleOf,
  write,
  type Sample,
} from "./cold-fixtures.ts";

const fileSystem = new NodeFileSystem();

function world(shared: Partial<ColdFilesOptions> = {}): {
  readonly directory: string;
  readonly open: (options?: Partial<ColdFilesOptions>) => ColdFiles;
  readonly pathOf: (stored: Sample) => string;
} {
  const home = mkdtempSync(join(tmpdir(), "ferrite-cold-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const directory = join(home, "cold");
  return {
    directory,
    open: (options = {}) => {
      const all = { directory, clusterId: "cluster-1", groupId: 0, ...shared, ...options };
      const store = ColdFiles.open(fileSystem, all);
      onTestFinished(() => store.close());
      return store;
    },
    pathOf: ({ segment }) => join(directory, coldFileName(segment)),
  };
}

function change(path: string, edit: (bytes: Buffer) => void): void {
  const bytes = readFileSync(path);
  edit(bytes);
  writeFileSync(path, bytes);
}

function flip(path: string, position: number): void {
  change(path, (bytes) => void (bytes[position] ^= 1));
}

describe.each([
  ["plain", null],
  ["encrypted", keysOf(1)],
] as const)("%s files of cold values", (_, encryption) => {
  it("are stored in a directory that the first write creates, and are listed after a restart", async () => {
    const { directory, open, pathOf } = world({ encryption });
    const store = open();
    expect(existsSync(directory)).toBe(false);
    const [first, second] = [sample(1, 1), sample(2, 40_000)];
    await write(store, first);
    store.writeSync(second.segment, second.bytes);
    writeFileSync(`${pathOf(sample(3, 5))}.1.tmp`, "unfinished");
    writeFileSync(join(directory, "notes.tmp"), "of an operator");
    const reopened = open();
    expect(reopened.list()).toEqual([first.segment, second.segment]);
    expect(reopened.has({ ...first.segment, checksum: first.segment.checksum + 1 })).toBe(false);
    expect(reopened.sizeBytes).toBe(statSync(pathOf(first)).size + statSync(pathOf(second)).size);
    expect(readdirSync(directory).filter((name) => name.endsWith(".tmp"))).toEqual(["notes.tmp"]);
    expect(readFileSync(pathOf(second)).includes(second.bytes.subarray(0, 32))).toBe(!encryption);
  });

  it("return each requested byte range in a buffer of its own, and refuse an invalid range", async () => {
    const store = world({ encryption }).open();
    const stored = sample(1, 2 * coldDecryptionBytesMax + 777);
    const { segment, bytes } = stored;
    await write(store, stored);
    const edges = [
      0,
      1,
      coldBlockBytes - 1,
      coldBlockBytes,
      coldDecryptionBytesMax + 1,
      bytes.length,
    ];
    for (const start of edges) {
      for (const end of edges.filter((edge) => edge >= start)) {
        const blocking = store.readSync({ segment, offsetBytes: start, lengthBytes: end - start });
        for (const found of [await read(store, stored, [start, end - start]), blocking]) {
          expect(found.equals(bytes.subarray(start, end)), `${start} to ${end}`).toBe(true);
          expect(found.buffer.byteLength).toBe(end - start);
        }
      }
    }
    for (const range of [
      [bytes.length, 1],
      [-1, 1],
      [0, 0.5],
    ] as const) {
      await expect(read(store, stored, range)).rejects.toMatchObject({ code: "limitExceeded" });
    }
  });

  it("fail to read if they are truncated, swapped or missing", async () => {
    const { open, pathOf } = world({ encryption });
    const store = open();
    const all = [1, 2, 3, 4].map((id) => sample(id, 40_000));
    const [truncated, swapped, empty, missing] = all;
    await Promise.all(all.map((each) => write(store, each)));
    truncateSync(pathOf(truncated), 39_000);
    copyFileSync(pathOf(missing), pathOf(swapped));
    truncateSync(pathOf(empty), 0);
    rmSync(pathOf(missing));
    for (const each of [truncated, swapped, empty]) {
      await expect(read(store, each)).rejects.toMatchObject({
        code: "damaged",
        file: pathOf(each),
      });
    }
    await expect(read(store, missing)).rejects.toMatchObject({ code: "ENOENT" });
    const range = { segment: truncated.segment, offsetBytes: 39_999, lengthBytes: 1 };
    expect(() => store.readSync(range)).toThrow(/truncated/);
    expect(await read(store, truncated, [0, 9])).toEqual(truncated.bytes.subarray(0, 9));
  });

  it("are refused if they belong to another cluster or Raft group, or have a later format version", async () => {
    const { open, pathOf } = world({ encryption });
    const stored = sample(1, 300);
    await write(open(), stored);
    await expect(read(open({ clusterId: "other" }), stored)).rejects.toMatchObject({
      code: "foreignCluster",
    });
    await expect(read(open({ groupId: 1 }), stored)).rejects.toMatchObject({
      code: "foreignGroup",
    });
    change(pathOf(stored), (bytes) => {
      bytes.writeUInt16LE(2, 8);
      bytes.writeUInt32LE(crc32(bytes.subarray(424, 508), crc32(bytes.subarray(0, 280))), 508);
    });
    await expect(read(open(), stored)).rejects.toMatchObject({ code: "unknownVersion" });
    expect(() => open({ clusterId: "x".repeat(65) })).toThrow(/at most 64/);
  });

  it("are not read through an old descriptor after a replacement or removal", async () => {
    const { open, pathOf, directory } = world({ encryption });
    const store = open();
    const stored = sample(1, 40_000);
    const start = { segment: stored.segment, offsetBytes: 0, lengthBytes: 1 };
    const whole = { ...start, lengthBytes: 40_000 };
    await write(store, stored);
    await read(store, stored);
    store.readSync(start);
    flip(pathOf(stored), 30_000);
    await write(store, stored);
    expect(await holds(store, stored)).toBe(true);
    expect(store.readSync(whole).equals(stored.bytes)).toBe(true);
    const removal = remove(store, stored);
    expect(store.has(stored.segment)).toBe(false);
    expect(() => store.writeSync(stored.segment, stored.bytes)).toThrow(/being removed/);
    await removal;
    await expect(read(store, stored)).rejects.toMatchObject({ code: "ENOENT" });
    expect(() => store.readSync(start)).toThrow(/ENOENT/);
    expect(readdirSync(directory)).toEqual([]);
    await remove(store, stored);
  });

  it("are written and removed in the order of the calls", async () => {
    const { open, directory } = world({ encryption });
    const store = open();
    const stored = sample(1, 600_000);
    await Promise.all([write(store, stored), remove(store, stored)]);
    expect([store.list(), readdirSync(directory)]).toEqual([[], []]);
    await Promise.all([write(store, stored), remove(store, stored), write(store, stored)]);
    expect(store.list()).toEqual([stored.segment]);
    expect(await holds(store, stored)).toBe(true);
  });

  it("have their directory recreated at the next write if it was deleted", async () => {
    const { open, directory } = world({ encryption });
    const store = open();
    const stored = sample(1, 300);
    await write(store, stored);
    rmSync(directory, { recursive: true });
    await write(store, stored);
    expect(await holds(store, stored)).toBe(true);
  });
});

it("version 1 of the file format for cold values does not change", () => {
  const stored = sampleOf(7, Buffer.alloc(40_000, "cold value"));
  const hashes = [null, keysOf(1)].map((encryption) => {
    const { open, pathOf, directory } = world({ encryption });
    open({ randomBytes: (count) => new Uint8Array(count).fill(9) }).writeSync(
      stored.segment,
      stored.bytes,
    );
    const hash = createHash("sha256")
      .update(readFileSync(pathOf(stored)))
      .digest("hex");
    return `${readdirSync(directory).join()} ${hash.slice(0, 16)}`;
  });
  expect(hashes).toMatchInlineSnapshot(`
    [
      "values-0000000007-40000-b443008c 173fa7d243385391",
      "values-0000000007-40000-b443008c 2050d9c911b0f5cb",
    ]
  `);
});

describe("encrypted files of cold values", () => {
  it("fail with a specific error code if the keys are absent, incomplete or wrong", async () => {
    const { open } = world();
    const [plain, encrypted] = [sample(1, 300), sample(2, 300)];
    const keys = keysOf(1);
    await write(open(), plain);
    await write(open({ encryption: keys }), encrypted);
    const cases = [
      [encrypted, null, "encrypted"],
      [encrypted, keysOf(2), "missingKey"],
      [encrypted, { ...keys, current: { ...keysOf(2).current, id: 1 } }, "wrongKey"],
      [encrypted, { ...keys, nodeId: "node-2" }, "damaged"],
      [plain, keys, "notEncrypted"],
    ] as const;
    for (const [stored, encryption, code] of cases) {
      await expect(read(open({ encryption }), stored)).rejects.toMatchObject({ code });
    }
    const lenient = open({ encryption: { ...keys, acceptsPlainFiles: true } });
    expect(await holds(lenient, plain)).toBe(true);
    lenient.useKeys(keys);
    await expect(read(lenient, plain)).rejects.toMatchObject({ code: "notEncrypted" });
    await expect(rewrite(lenient, plain)).rejects.toMatchObject({ code: "notEncrypted" });
  });

  it("are refused if a block or its authentication tag was changed, or if a block was replaced by another", async () => {
    const { open, pathOf } = world({ encryption: keysOf(1) });
    const store = open();
    const stored = sample(1, 3 * coldBlockBytes);
    const [second, third] = [1, 2].map((block) => 512 + block * (coldBlockBytes + 16));
    const edits: ((bytes: Buffer) => void)[] = [
      (bytes) => void (bytes[second] ^= 1),
      (bytes) => void (bytes[third - 1] ^= 1),
      (bytes) => void bytes.copy(bytes, second, third),
    ];
    for (const edit of edits) {
      await write(store, stored);
      change(pathOf(stored), edit);
      await expect(read(store, stored)).rejects.toMatchObject({
        code: "damaged",
        offsetBytes: second,
      });
    }
  });

  it("never use the same key stream for two blocks, even across two copies of a segment", async () => {
    const { open, pathOf } = world({ encryption: keysOf(1) });
    const stored = sampleOf(1, Buffer.alloc(40 * coldBlockBytes));
    const starts = new Set<string>();
    for (let copy = 0; copy < 2; copy++) {
      await write(open(), stored);
      const file = readFileSync(pathOf(stored));
      for (let at = 512; at < file.length; at += coldBlockBytes + 16) {
        starts.add(file.toString("hex", at, at + 16));
      }
    }
    expect(starts.size).toBe(80);
  });

  it("can have their data key rewrapped with a new node key while they are open", async () => {
    const { open, pathOf } = world({ encryption: keysOf(1) });
    const store = open();
    const stored = sample(1, 40_000);
    const keyIds = async (): Promise<unknown> =>
      (await store.inventory()).map((file) => file.nodeKeyIds);
    await write(store, stored);
    expect(await keyIds()).toEqual([[1]]);
    store.useKeys(keysOf(2, 1));
    expect(await holds(store, stored)).toBe(true);
    expect(await keyIds()).toEqual([[1]]);
    expect(rewrapFile(fileSystem, pathOf(stored), keysOf(2, 1))).toBe("rewrapped");
    expect(await holds(store, stored)).toBe(true);
    expect(await keyIds()).toEqual([[2]]);
    expect(await holds(open({ encryption: keysOf(2) }), stored)).toBe(true);
  });

  it("that are still being written with the old key after a rotation are reported by hasEarlierChanges until they are finished", async () => {
    const store = world({ encryption: keysOf(1) }).open();
    const [earlier, later] = [sample(1, 300), sample(2, 300)];
    const writing = write(store, earlier);
    expect(store.hasEarlierChanges()).toBe(false);
    store.useKeys(keysOf(2, 1));
    expect(store.hasEarlierChanges()).toBe(true);
    await writing;
    const writingLater = write(store, later);
    expect(store.hasEarlierChanges()).toBe(false);
    await writingLater;
    expect((await store.inventory()).map((file) => file.nodeKeyIds)).toEqual([[1], [2]]);
  });
});

describe("rewriting a plaintext file of cold values", () => {
  const encryption = { ...keysOf(1), acceptsPlainFiles: true };

  it("encrypts the file while it is being read", async () => {
    const { open } = world();
    const stored = sample(1, 700_000);
    await write(open(), stored);
    const store = open({ encryption });
    expect(await store.inventory()).toMatchObject([{ encrypted: false, segment: stored.segment }]);
    const rewriting = rewrite(store, stored);
    for (let round = 0; round < 20; round++) expect(await holds(store, stored)).toBe(true);
    await rewriting;
    expect(await store.inventory()).toMatchObject([
      { encrypted: true, sizeBytes: store.sizeBytes },
    ]);
    expect(await holds(open({ encryption: keysOf(1) }), stored)).toBe(true);
  });

  it("fails on a corrupt file and leaves it unchanged, instead of encrypting the corrupt bytes as valid", async () => {
    const { open, pathOf, directory } = world();
    const stored = sample(1, 700_000);
    await write(open(), stored);
    flip(pathOf(stored), 1000);
    const before = readFileSync(pathOf(stored));
    await expect(rewrite(open({ encryption }), stored)).rejects.toThrow(/not match its checksum/);
    expect(readdirSync(directory)).toHaveLength(1);
    expect(readFileSync(pathOf(stored)).equals(before)).toBe(true);
  });

  it("does not bring back a file that is removed before or during the rewrite", async () => {
    const { open, directory } = world();
    const [before, during] = [sample(1, 700_000), sample(2, 700_000)];
    await Promise.all([write(open(), before), write(open(), during)]);
    const store = open({ encryption });
    await Promise.all([
      remove(store, before),
      rewrite(store, before),
      rewrite(store, during),
      remove(store, during),
    ]);
    expect([store.list(), readdirSync(directory)]).toEqual([[], []]);
  });
});
