/** Tests how a node re-encrypts its files. The node is a fake, but its Raft log, snapshots and ACL file are real files on disk. */
import {
  ColdFiles,
  FileSnapshotStore,
  NodeFileSystem,
  openLog,
  openSealedBytes,
  sealBytes,
  type SnapshotFiles,
  type AtRestKey,
  type AtRestKeys,
  type KeyedLogWriter,
  type SnapshotSink,
  type SnapshotStore,
} from "@ferrite/storage";
import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { EntryKind, type SnapshotMeta } from "@ferrite/raft";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import {
  holds,
  sampleOf,
  write,
  type Sample,
} from "../../../../storage/test/disk/cold-fixtures.ts";
import {
  isCurrent,
  COLD_FILES_PER_PASS_MAX,
  Rewriting,
  type DiskFile,
} from "../../../src/security/encryption-at-rest/rewriting.ts";
import {
  NodeDisk,
  placesIn,
  copySnapshot,
} from "../../../src/security/encryption-at-rest/node-disk.ts";
import { temporaryDirectory } from "../authorization/temporary-directory.ts";

const CLUSTER = { clusterId: "cluster-1", groupId: 0 };
const SEALED = { kind: "acl", name: "acl.conf", clusterId: CLUSTER.clusterId };
const CANARY = "canary-on-disk-55b1";
/** A long timeout for polling, so that the tests do not fail on a busy machine. */
const SOON = { timeout: 60_000 };

function newKey(id: number): AtRestKey {
  return { id, bytes: Uint8Array.from(randomBytes(32)) };
}

function keysOf(current: AtRestKey, older: readonly AtRestKey[], plain = false): AtRestKeys {
  return { nodeId: "node-1", current, older, acceptsPlainFiles: plain };
}

function metaAt(index: number): SnapshotMeta {
  const configuration = { voters: ["node-1"], votersOutgoing: [], learners: [], learnersNext: [] };
  return { index, term: 1, configuration, sizeBytes: 0 };
}

/** Starts a snapshot and writes part of it. */
async function begun(
  store: SnapshotStore,
  meta: SnapshotMeta,
  part: Buffer = Buffer.from("part"),
): Promise<SnapshotSink> {
  const sink = store.create(meta);
  await new Promise<void>((resolve, reject) => {
    sink.write(part, (error) => (error === null ? resolve() : reject(error)));
  });
  return sink;
}

async function takeSnapshot(store: SnapshotStore, meta: SnapshotMeta, body: Buffer): Promise<void> {
  const sink = await begun(store, meta, body);
  await new Promise<void>((resolve, reject) => {
    sink.commit((error) => (error === null ? resolve() : reject(error)));
  });
}

function read(store: SnapshotStore, meta: SnapshotMeta, lengthBytes: number): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    store.read(meta, { offsetBytes: 0, lengthBytes }, (error, bytes) => {
      if (error === null) resolve(bytes);
      else reject(error);
    });
  });
}

interface World {
  readonly directory: string;
  readonly disk: NodeDisk;
  readonly log: KeyedLogWriter;
  readonly snapshots: SnapshotFiles;
  readonly cold: ColdFiles;
  readonly verified: readonly number[];
  readonly state: { last: number; applied: number; taken: number };
  readonly append: (index: number) => Promise<void>;
}

async function world(keys: AtRestKeys | null): Promise<World> {
  const directory = temporaryDirectory();
  return await open(directory, keys);
}

async function open(directory: string, encryption: AtRestKeys | null): Promise<World> {
  const { logDirectory, snapshotDirectory, coldDirectory } = placesIn(directory);
  const snapshots = await FileSnapshotStore.open({
    ...CLUSTER,
    directory: snapshotDirectory,
    encryption,
  });
  const latest = snapshots.latest();
  const { writer: log, recovered } = await openLog(
    {
      ...CLUSTER,
      directory: logDirectory,
      segmentBytes: 65_536,
      encryption,
      after: { index: latest?.index ?? 0, term: latest?.term ?? 0 },
    },
    { onFailure: (error) => expect.unreachable(error.message), onSpace: () => undefined },
  );
  onTestFinished(() => closed(log));
  const last = recovered.entries.at(-1)?.index ?? latest?.index ?? 0;
  const state = { last, applied: last, taken: 0 };
  const cold = ColdFiles.open(new NodeFileSystem(), {
    ...CLUSTER,
    directory: coldDirectory,
    encryption,
  });
  onTestFinished(() => cold.close());
  const verified: number[] = [];
  const disk = new NodeDisk({
    fileSystem: new NodeFileSystem(),
    dataDirectory: directory,
    sealedFiles: [join(directory, "acl.conf")],
    log,
    snapshots,
    cold,
    verifyCold: ({ id }) => void verified.push(id),
    state: {
      lastIndex: () => state.last,
      appliedIndex: () => state.applied,
      takeSnapshot: () => {
        state.taken += 1;
      },
    },
    onFailed: (error) => expect.unreachable(error.message),
  });
  return {
    directory,
    disk,
    log,
    snapshots,
    cold,
    verified,
    state,
    append: (index) =>
      new Promise((resolve) => {
        const data = Buffer.from(`${CANARY} ${index}`);
        const entry = { index, term: 1, kind: EntryKind.Normal, data };
        log.submit({ hardState: null, entries: [entry] }, () => {
          state.last = index;
          state.applied = index;
          resolve();
        });
      }),
  };
}

function closed(log: KeyedLogWriter): Promise<void> {
  return new Promise((resolve) => log.close(resolve));
}

async function close({ log }: World): Promise<void> {
  await closed(log);
}

function hasCanary(directory: string): boolean {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .some((entry) => readFileSync(join(entry.parentPath, entry.name)).includes(CANARY));
}

describe("the disk of a node that is switched to encryption", () => {
  it("requests a snapshot to replace plaintext log segments only once all their entries are applied", async () => {
    const keys = keysOf(newKey(1), [], true);
    const before = await world(null);
    await before.append(1);
    await close(before);
    const { disk, state, append } = await open(before.directory, keys);
    await append(2);
    disk.useKeys(keys);
    await disk.roll();
    const plain = disk.list().filter((file) => !file.encrypted);
    expect(plain.map(({ path }) => path)).toEqual([expect.stringMatching(/001\.log$/)]);
    state.applied = 1;
    disk.renew(plain);
    expect(state.taken).toBe(0);
    state.applied = 2;
    disk.renew(plain);
    expect(state.taken).toBe(1);
  });

  it("requests a later snapshot if a plaintext log segment holds entries that were overwritten", async () => {
    const keys = keysOf(newKey(1), [], true);
    const before = await world(null);
    for (const index of [1, 2, 3, 2]) await before.append(index);
    await close(before);
    const { disk, state, snapshots, append } = await open(before.directory, keys);
    expect(state.last).toBe(2);
    disk.useKeys(keys);
    await disk.roll();
    const plain = (): readonly DiskFile[] => disk.list().filter((file) => !file.encrypted);
    await takeSnapshot(snapshots, metaAt(2), Buffer.from("body"));
    disk.renew(plain());
    disk.renew(plain());
    expect(state.taken).toBe(0);
    await append(3);
    expect(plain()).toHaveLength(1);
    disk.renew(plain());
    expect(state.taken).toBe(1);
    await takeSnapshot(snapshots, metaAt(3), Buffer.from("body"));
    await vi.waitFor(() => {
      disk.renew(plain());
      expect(plain()).toEqual([]);
    }, SOON);
    expect(state.taken).toBe(1);
  });

  it("makes an encrypted copy of the newest snapshot if nothing was written since that snapshot, and deletes the log segments that it covers (S40)", async () => {
    const body = Buffer.from(`${CANARY} `.repeat(100_000));
    const before = await world(null);
    await before.append(1);
    await takeSnapshot(before.snapshots, metaAt(1), body);
    await close(before);
    expect(hasCanary(before.directory)).toBe(true);

    const keys = keysOf(newKey(1), [], true);
    const { disk, snapshots, state, directory } = await open(before.directory, keys);
    disk.useKeys(keys);
    await disk.roll();
    await vi.waitFor(() => {
      const plain = disk.list().filter((file) => !file.encrypted);
      disk.renew(plain);
      expect(plain).toEqual([]);
    }, SOON);
    expect(state.taken).toBe(0);
    expect(hasCanary(directory)).toBe(false);
    expect(Buffer.from(await read(snapshots, metaAt(1), body.length))).toEqual(body);
  });
});

describe("the disk of a node whose key is changed", () => {
  it("rewraps the data key of every file in place, including the ACL file, so that the new key alone can open all files (S40)", async () => {
    const [old, fresh] = [newKey(1), newKey(2)];
    const node = await world(keysOf(old, []));
    const body = Buffer.from(`${CANARY} `.repeat(1000));
    await node.append(1);
    await takeSnapshot(node.snapshots, metaAt(1), body);
    await node.append(2);
    const aclFile = join(node.directory, "acl.conf");
    writeFileSync(aclFile, sealBytes(keysOf(old, []), SEALED, Buffer.from("user default")));
    const keys = keysOf(fresh, [old]);
    node.disk.useKeys(keys);
    await node.disk.roll();
    const left = node.disk.list().filter((file) => !isCurrent(file, fresh.id));
    expect(left).toHaveLength(3);
    await node.disk.rewrap(left, keys);
    expect(node.disk.list().every((file) => isCurrent(file, fresh.id))).toBe(true);
    await node.append(3);
    await close(node);

    const only = keysOf(fresh, []);
    const after = await open(node.directory, only);
    expect(after.state.last).toBe(3);
    expect(Buffer.from(await read(after.snapshots, metaAt(1), body.length))).toEqual(body);
    const contents = openSealedBytes(only, { ...SEALED, path: aclFile }, readFileSync(aclFile));
    expect(Buffer.from(contents).toString()).toBe("user default");
    await expect(open(node.directory, keysOf(old, []))).rejects.toThrow(/node key 2/);
  });

  it("ignores a plaintext ACL file", async () => {
    const { disk, directory } = await world(keysOf(newKey(1), []));
    writeFileSync(join(directory, "acl.conf"), "user default on\n");
    expect(disk.list().every((file) => file.encrypted)).toBe(true);
  });

  it("names the missing key of a file that cannot be rewrapped", async () => {
    const node = await world(keysOf(newKey(1), []));
    await node.append(1);
    const otherKeys = keysOf(newKey(2), []);
    await expect(node.disk.rewrap(node.disk.list(), otherKeys)).rejects.toThrow(
      /encrypted with node key 1, which this node does not have/,
    );
  });

  it("reports pending work under the old key until every snapshot that was started with that key is committed or aborted", async () => {
    const [old, fresh] = [newKey(1), newKey(2)];
    const { disk, directory, snapshots } = await world(keysOf(old, []));
    const given = await begun(snapshots, metaAt(1));
    const kept = snapshots.create(metaAt(2));
    expect(disk.hasEarlierWork()).toBe(false);
    disk.useKeys(keysOf(fresh, [old]));
    expect(disk.hasEarlierWork()).toBe(true);
    given.abort();
    expect(disk.hasEarlierWork()).toBe(true);
    await new Promise<void>((resolve, reject) => {
      kept.commit((error) => (error === null ? resolve() : reject(error)));
    });
    expect(disk.hasEarlierWork()).toBe(false);
    (await begun(snapshots, metaAt(3))).abort();
    expect(disk.hasEarlierWork()).toBe(false);
    await expect.poll(() => readdirSync(join(directory, "snapshots"))).toHaveLength(1);
  });
});

describe("the files that hold cold values (values moved to disk)", () => {
  function coldSample(id: number): Sample {
    return sampleOf(id, Buffer.from(`${CANARY} ${id} `.repeat(20)));
  }

  /** Starts re-encryption in the background, and records how many files of cold values are still plaintext at each scan. */
  function rewrite(
    disk: NodeDisk,
    keys: AtRestKeys,
  ): { isSettled: boolean; failures: Error[]; plain: number[] } {
    const seen = { isSettled: false, failures: [] as Error[], plain: [] as number[] };
    const rewriting = new Rewriting(disk, () => keys, {
      onLooked: (_, cold) => seen.plain.push(cold.filter((file) => !file.encrypted).length),
      onSettled: () => void (seen.isSettled = true),
      onFailed: (error) => seen.failures.push(error),
    });
    onTestFinished(() => rewriting.stop());
    rewriting.begin();
    return seen;
  }

  it("are encrypted in several passes when encryption is turned on (S40)", async () => {
    const key = newKey(1);
    const before = await world(null);
    const samples = Array.from({ length: COLD_FILES_PER_PASS_MAX + 2 }, (_, at) =>
      coldSample(at + 1),
    );
    await before.append(1);
    await takeSnapshot(before.snapshots, metaAt(1), Buffer.from("body"));
    await Promise.all(samples.map((each) => write(before.cold, each)));
    await close(before);
    const { disk, cold, directory } = await open(before.directory, keysOf(key, [], true));
    const seen = rewrite(disk, keysOf(key, [], true));
    await expect.poll(() => seen.isSettled, SOON).toBe(true);
    expect(seen.plain.slice(0, 3)).toEqual([samples.length, 2, 0]);
    expect(hasCanary(directory)).toBe(false);
    cold.useKeys(keysOf(key, []));
    for (const each of samples) expect(await holds(cold, each)).toBe(true);
  });

  it("need the old key while a file is still being written with it, and only the new key after re-encryption (S40)", async () => {
    const [old, fresh] = [newKey(1), newKey(2)];
    const { disk, cold } = await world(keysOf(old, []));
    const keys = keysOf(fresh, [old]);
    const writing = write(cold, coldSample(1));
    disk.useKeys(keys);
    expect(disk.hasEarlierWork()).toBe(true);
    await writing;
    const seen = rewrite(disk, keys);
    await expect.poll(() => seen.isSettled, SOON).toBe(true);
    disk.useKeys(keysOf(fresh, []));
    expect(await holds(cold, coldSample(1))).toBe(true);
  });

  it.each([
    ["key slot", 300, /wrapped key/],
    ["magic number", 0, /corrupt header/],
  ])(
    "are rewrapped even if one file has a corrupt %s, and that file is reported until it is deleted",
    async (_, position, message) => {
      const [old, fresh] = [newKey(1), newKey(2)];
      const { disk, cold, verified } = await world(keysOf(old, []));
      for (const id of [1, 2]) await write(cold, coldSample(id));
      const [{ path }] = await disk.listCold();
      const bytes = readFileSync(path);
      bytes[position] ^= 1;
      writeFileSync(path, bytes);
      const keys = keysOf(fresh, [old]);
      const failing = rewrite(disk, keys);
      await expect.poll(() => failing.failures[0]?.message, SOON).toMatch(message);
      expect(failing.failures[0].message).toContain(path);
      expect(failing.isSettled).toBe(false);
      expect(verified).toEqual([1]);
      expect((await disk.listCold())[1].nodeKeyIds).toEqual([fresh.id]);
      rmSync(path);
      // The test starts a second re-encryption, so that it need not wait for the first one to retry.
      const again = rewrite(disk, keys);
      await expect.poll(() => again.isSettled, SOON).toBe(true);
      expect(again.failures).toEqual([]);
    },
  );
});

describe("a copy of a snapshot", () => {
  it("leaves the existing snapshot intact if copying fails", async () => {
    const { snapshots } = await world(null);
    await takeSnapshot(snapshots, metaAt(1), Buffer.from("body"));
    await expect(copySnapshot(snapshots, metaAt(7))).rejects.toThrow(/no snapshot at index 7/);
    expect(Buffer.from(await read(snapshots, metaAt(1), 10)).toString()).toBe("body");
  });
});
