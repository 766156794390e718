/**
 * The segments of cold values that the backups of one Raft group share, in a subfolder beside the backups:
 *
 *   <id>-<tag>.segment              one segment (see `SegmentFiles`)
 *   <backup's name>.<random>.list   the segment files that one backup needs, in JSON
 *
 * Backups and pruning may run concurrently without a lock. A backup writes its list before it checks which files exist,
 * and pruning reads the lists after its own backup is complete. If pruning misses a list, there are two cases:
 *
 * - That backup has the same or a higher log index. Pruning deletes only segments that its own snapshot has already
 *   dropped, and no later snapshot needs those.
 * - That backup has a lower index. It then finds the complete newer backup, and shares no segments.
 */
import { randomUUID } from "node:crypto";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import {
  holdsValue,
  isIntact,
  SegmentFiles,
  segmentIdOfName,
  type BackupFacts,
  type ColdFacts,
  type KeyStub,
  type OnLost,
  type ReadSegment,
  type StoredSegment,
} from "@ferrite/node/backup";
import { CliError, nullOnFailure, parseJson } from "../errors.ts";
import { namedBackups, siblingName } from "./backup-names.ts";
import { ABANDONED_MS, type BackupStore, type StoredFile } from "./backup-store.ts";

type Segment = ColdFacts["segments"][number];

const LIST_NAME = /^(.+\.backup)\.[0-9a-f]{8}\.list$/;

export function segmentFolder(store: BackupStore, clusterId: string): BackupStore {
  return store.subfolder(`ferrite-${clusterId}-segments`);
}

/** The contents of a list file. */
interface SegmentList {
  /** The log index of the backup's snapshot. */
  readonly index: number;
  readonly files: readonly string[];
}

export interface SegmentUpload {
  /** The name of the backup file, which the caller writes afterwards. */
  readonly name: string;
  readonly facts: Pick<BackupFacts, "clusterId" | "index" | "node" | "version">;
  readonly cold: ColdFacts;
  readonly secret: string | null;
  readonly readSegment: ReadSegment;
  /** Called only for a segment that has no perfect copy. */
  readonly stubsOf: (segment: Segment) => Promise<readonly KeyStub[]>;
  readonly onLost: OnLost;
  /** Called for each segment that is stored, whether it is new or not. */
  readonly onStored: (sizeBytes: number) => void;
}

/** The segment files that a backup has added. */
export interface AddedSegments {
  readonly count: number;
  readonly sizeBytes: number;
}

/**
 * Reads the folder's copy of each segment, and stores those that are missing or corrupt. Returns null if the backup file
 * must contain its segments itself.
 */
export async function storeSegments(
  store: BackupStore,
  upload: SegmentUpload,
): Promise<AddedSegments | null> {
  const { name, facts, cold, secret, onLost, onStored } = upload;
  const folder = segmentFolder(store, facts.clusterId);
  const files = await SegmentFiles.of(facts.clusterId, secret);
  const listName = `${name}.${randomUUID().slice(0, 8)}.list`;
  const writeList = (names: readonly string[]): Promise<number> => {
    const list: SegmentList = { index: facts.index, files: names };
    return folder.write(listName, Readable.from([Buffer.from(JSON.stringify(list))]));
  };
  await writeList(cold.segments.map((segment) => files.nameOf(segment)));
  try {
    const backups = namesOf(await store.list());
    const present = namesOf(await folder.list());
    for (const list of listsAmong(present).filter(({ backup }) => backups.has(backup))) {
      if (((await readList(folder, list.name))?.index ?? 0) <= facts.index) continue;
      await writeList([]);
      return null;
    }
    const added = { count: 0, sizeBytes: 0 };
    const lost: (readonly KeyStub[])[] = [];
    let startBytes = 0;
    for (const segment of cold.segments) {
      const stored = present.has(files.nameOf(segment))
        ? ((await files.read(folder, segment).catch(nullOnFailure("archived"))) ?? "archived")
        : null;
      const copy = await bestCopy(upload, segment, startBytes, stored);
      if (copy === null) {
        await writeList([]);
        return null;
      }
      if (!copy.isStored) {
        added.sizeBytes += await writeSegment(folder, files, { segment, bytes: copy.bytes }, facts);
        added.count++;
      }
      lost.push(copy.lost);
      startBytes += segment.sizeBytes;
      onStored(segment.sizeBytes);
    }
    for (const key of lost.flat()) onLost(key);
    return added;
  } catch (error) {
    // The first error is the one to report. A list that remains is removed after `ABANDONED_MS`.
    await folder.remove(listName).catch(() => undefined);
    throw error;
  }
}

interface SegmentCopy {
  readonly bytes: Buffer;
  /** Whether the folder's file already has exactly these bytes. */
  readonly isStored: boolean;
  readonly lost: readonly KeyStub[];
}

/**
 * Chooses from the folder's copy and the node's. Returns null if an imperfect copy would replace an archived object,
 * which may have the last copy of a value.
 */
async function bestCopy(
  { readSegment, stubsOf }: SegmentUpload,
  segment: Segment,
  startBytes: number,
  found: StoredSegment | "archived" | null,
): Promise<SegmentCopy | null> {
  const stored = found === "archived" ? null : found;
  const whole = stored?.holes.length === 0 ? stored.bytes : null;
  if (whole !== null && isIntact(segment, whole)) return { bytes: whole, isStored: true, lost: [] };
  const fromNode = await readSegment(segment, startBytes);
  if (isIntact(segment, fromNode)) return { bytes: fromNode, isStored: false, lost: [] };
  if (found === "archived") return null;
  const stubs = await stubsOf(segment);
  const bytes = stored === null ? fromNode : merged(stored, fromNode, stubs);
  const lost = stubs.filter((stub) => !holdsValue(bytes, stub));
  return { bytes, isStored: whole?.equals(bytes) === true, lost };
}

/**
 * Combines two imperfect copies. The stored bytes stay wherever they may be right, because older backups need values
 * that this snapshot no longer has.
 */
function merged(stored: StoredSegment, fromNode: Buffer, stubs: readonly KeyStub[]): Buffer {
  const bytes = Buffer.from(stored.bytes);
  for (const { startBytes, endBytes } of stored.holes) {
    fromNode.copy(bytes, startBytes, startBytes, endBytes);
  }
  for (const stub of stubs) {
    if (holdsValue(bytes, stub)) continue;
    const source = [fromNode, stored.bytes].find((copy) => holdsValue(copy, stub));
    source?.copy(bytes, stub.offsetBytes, stub.offsetBytes, stub.offsetBytes + stub.lengthBytes);
  }
  return bytes;
}

function writeSegment(
  folder: BackupStore,
  files: SegmentFiles,
  contents: { readonly segment: Segment; readonly bytes: Buffer },
  facts: SegmentUpload["facts"],
): Promise<number> {
  const { segment, bytes } = contents;
  const name = files.nameOf(segment);
  return folder.write(name, files.write(contents, facts), bytes.length, async (pieces) => {
    const path = folder.pathOf(name);
    const stored = await files.read({ pathOf: () => path, read: () => pieces }, segment);
    if (stored.holes.length === 0 && stored.bytes.equals(bytes)) return;
    const why = stored.holes.at(0)?.error.message ?? `${path} has other contents`;
    throw new CliError("damaged", `a segment was not stored correctly: ${why}`);
  });
}

export interface SegmentPruning {
  readonly clusterId: string;
  /** That of the backup that was just stored. Infinity if the group is no longer part of the cluster's backups. */
  readonly openId: number;
  /** The backup files that were just removed. */
  readonly removed: readonly string[];
  /** Returns whether a backup file that has no list needs segment files of this group. */
  readonly needsSegments: (name: string) => Promise<boolean>;
  /** The backup files that remain. */
  readonly kept: readonly string[];
  readonly warn: (text: string) => void;
}

/** Deletes the segments that no remaining or unfinished backup needs, and returns their number. */
export async function pruneSegments(store: BackupStore, pruning: SegmentPruning): Promise<number> {
  const { clusterId, openId, removed, kept, needsSegments, warn } = pruning;
  const folder = segmentFolder(store, clusterId);
  const present = namesOf(await folder.list());
  const unused = new Set(
    [...present].filter((name) => (segmentIdOfName(name) ?? Infinity) < openId),
  );
  const unlisted = new Set(kept);
  for (const { name, backup } of listsAmong(present)) {
    if (removed.includes(backup) || (!kept.includes(backup) && isAbandoned(backup))) {
      await folder.remove(name);
      continue;
    }
    const list = await readList(folder, name);
    if (list !== null) unlisted.delete(backup);
    for (const file of list?.files ?? []) unused.delete(file);
  }
  for (const backup of unused.size === 0 ? [] : unlisted) {
    if (!(await needsSegments(backup))) continue;
    warn(
      `${store.pathOf(backup)} has no readable list of its segments in ${folder.pathOf("")}, so no ` +
        "segment is deleted until this backup is removed",
    );
    return 0;
  }
  for (const name of unused) await folder.remove(name);
  return unused.size;
}

function namesOf(files: readonly StoredFile[]): ReadonlySet<string> {
  return new Set(files.map(({ name }) => name));
}

function listsAmong(names: ReadonlySet<string>): { name: string; backup: string }[] {
  return [...names].flatMap((name) => {
    const match = LIST_NAME.exec(name);
    return match === null ? [] : [{ name, backup: match[1] }];
  });
}

/** Whether the backup with this name began so long ago that it cannot still be running. */
function isAbandoned(name: string): boolean {
  const began = namedBackups([{ name: siblingName(name, 0) ?? name, sizeBytes: 0 }]).at(0);
  return began !== undefined && Date.now() - began.timeMs > ABANDONED_MS;
}

/** Returns null if the list has vanished or is corrupt. */
async function readList(folder: BackupStore, name: string): Promise<SegmentList | null> {
  const bytes = await buffer(folder.read(name)).catch(nullOnFailure("notFound"));
  const list = bytes && (parseJson(String(bytes)) as Partial<SegmentList> | null);
  return typeof list?.index === "number" && Array.isArray(list.files)
    ? (list as SegmentList)
    : null;
}
