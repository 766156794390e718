/**
 * Tests which segment files (files of values stored on disk) are pruned from a backup folder while other backups are running or
 * were interrupted.
 */
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { afterEach, beforeEach, expect, it } from "vitest";
import { backupName } from "../../src/backup/backup-names.ts";
import { ABANDONED_MS, FolderStore } from "../../src/backup/backup-store.ts";
import { pruneSegments, segmentFolder, storeSegments } from "../../src/backup/segment-store.ts";

const clusterId = randomUUID();
let store: FolderStore;

beforeEach(() => {
  store = new FolderStore(mkdtempSync(join(tmpdir(), "ferrite-segment-store-")));
});
afterEach(() => rmSync(store.pathOf(""), { recursive: true }));

interface Upload {
  readonly ageMs?: number;
  readonly text?: string;
  readonly beforeRead?: (id: number) => Promise<unknown>;
}

/**
 * Uploads a backup's segment files but not the backup file itself, which simulates a backup that is still running or was
 * interrupted.
 */
function upload(index: number, ids: readonly number[], how: Upload = {}) {
  const { ageMs = 0, text = "value", beforeRead } = how;
  const bytes = Buffer.from(text);
  const segments = ids.map((id) => ({ id, sizeBytes: bytes.length, checksum: crc32(bytes) }));
  return storeSegments(store, {
    name: backupName(clusterId, index, Date.now() - ageMs),
    facts: { clusterId, index, node: "n1", version: "0.3.0" },
    cold: { segments, openId: Math.max(...ids) + 1 },
    secret: null,
    readSegment: async ({ id }) => {
      await beforeRead?.(id);
      return bytes;
    },
    stubsOf: () => expect.unreachable("every segment is intact"),
    onLost: () => expect.unreachable("no value is lost"),
    onStored: () => undefined,
  });
}

/**
 * Prunes the folder and returns the IDs of the remaining segments. IDs from `openId` upward are never pruned, because a later
 * snapshot may need them.
 */
async function prune(openId: number): Promise<readonly number[]> {
  const needsSegments = (): Promise<boolean> => Promise.resolve(false);
  const warn = (text: string): never => expect.unreachable(text);
  await pruneSegments(store, { clusterId, openId, removed: [], kept: [], needsSegments, warn });
  const names = (await segmentFolder(store, clusterId).list()).map(({ name }) => name).toSorted();
  return names.filter((name) => name.endsWith(".segment")).map((name) => Number.parseInt(name, 10));
}

it("pruning keeps the segments of a running backup, including a segment that it reuses from an abandoned backup", async () => {
  await upload(1, [1, 2], { ageMs: ABANDONED_MS + 2000 });
  const added = await upload(2, [2, 3, 4], { beforeRead: () => prune(10) });
  expect(added?.count).toBe(2);
  expect(await prune(10)).toEqual([2, 3, 4]);
});

it("pruning keeps the segments of an interrupted backup until that backup is older than ABANDONED_MS", async () => {
  await upload(1, [1], { ageMs: ABANDONED_MS + 2000 });
  await upload(2, [2], { ageMs: ABANDONED_MS - 3_600_000 });
  expect(await prune(10)).toEqual([2]);
});

it("pruning keeps a failed backup's segments if their IDs are so high that a later snapshot may need them", async () => {
  const beforeRead = (id: number): Promise<void> =>
    id === 4 ? Promise.reject(new Error("the node has gone")) : Promise.resolve();
  await expect(upload(1, [1, 2, 3, 4], { beforeRead })).rejects.toThrow("the node has gone");
  expect(await prune(2)).toEqual([2, 3]);
});

it("a backup does not reuse a stored segment that has the same ID but different contents", async () => {
  await upload(1, [1]);
  expect((await upload(1, [1], { text: "other" }))?.count).toBe(1);
  expect((await upload(2, [1]))?.count).toBe(0);
});
