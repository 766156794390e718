/** Saves the readable values of corrupt segments in a survivor or a backup, because no peer is left to repair them. */
import { KeyspaceError, type Keyspace } from "@ferrite/storage";
import { keyAt, type LostKey, type OnLost } from "../export/segment-reading.ts";
import type { OfflineSegments } from "./offline-segments.ts";

export interface Salvaged {
  /** Why each missing or corrupt segment could not be read. */
  readonly problems: readonly string[];
  /** The number of keys that were removed because their values are unreadable. */
  readonly lostKeys: number;
}

/** Verifies every segment. Afterwards, the keyspace names only intact ones. */
export function salvageSegments(
  keyspace: Keyspace,
  files: OfflineSegments,
  onLost?: OnLost,
): Salvaged {
  const { cold } = keyspace;
  const problems: string[] = [];
  const corruptSizes = new Map<number, number>();
  for (const { segment } of cold.segments.sealed.values()) {
    const problem = files.problemOf(segment);
    if (problem === null) continue;
    problems.push(problem);
    corruptSizes.set(segment.id, segment.sizeBytes);
  }
  if (problems.length === 0) return { problems, lostKeys: 0 };
  // The scan does not visit flushed keys, whose stubs would keep a corrupt segment in use.
  while (keyspace.hasWaste) keyspace.makeRoom(true);
  const keys: (LostKey & { segmentBytes: number })[] = [];
  let cursor = 0n;
  do {
    cursor = keyspace.scanAll(cursor, 1, 0, (ref) => {
      const segmentBytes = corruptSizes.get(cold.segmentIdOf(ref));
      if (segmentBytes !== undefined) keys.push({ ...keyAt(keyspace, ref), segmentBytes });
    });
  } while (cursor !== 0n);
  let lostKeys = 0;
  for (const { database, name, segmentBytes } of keys) {
    keyspace.database = database;
    keyspace.makeRoom(false);
    const ref = keyspace.find(name, 0, name.length, 0);
    if (isReadable(keyspace, ref)) {
      cold.spill(ref, segmentBytes);
      continue;
    }
    lostKeys += Number(keyspace.remove(name, 0, name.length, 0));
    onLost?.({ database, name });
  }
  keyspace.database = 0;
  return { problems, lostKeys };
}

function isReadable(keyspace: Keyspace, ref: number): boolean {
  try {
    keyspace.valueBuffer(ref);
    return true;
  } catch (error) {
    if (error instanceof KeyspaceError && error.code === "COLD_UNREADABLE") return false;
    throw error;
  }
}
