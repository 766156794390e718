/** Saves the readable values of a survivor's corrupt segments, because no peer is left to repair them. */
import { KeyspaceError, type Keyspace } from "@ferrite/storage";
import type { OfflineSegments } from "./offline-segments.ts";

export interface Salvaged {
  /** Why each missing or corrupt segment could not be read. */
  readonly problems: readonly string[];
  /** The number of keys that were removed because their values are unreadable. */
  readonly lostKeys: number;
}

/** Verifies every segment. Afterwards, the keyspace names only intact ones. */
export function salvageSegments(keyspace: Keyspace, files: OfflineSegments): Salvaged {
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
  const keys: { database: number; name: Buffer; segmentBytes: number }[] = [];
  let cursor = 0n;
  do {
    cursor = keyspace.scanAll(cursor, 1, 0, (ref) => {
      const segmentBytes = corruptSizes.get(cold.segmentIdOf(ref));
      if (segmentBytes === undefined) return;
      const start = keyspace.keyStart(ref);
      const name = keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref));
      keys.push({ database: keyspace.databaseOf(ref), name: Buffer.from(name), segmentBytes });
    });
  } while (cursor !== 0n);
  let lostKeys = 0;
  for (const { database, name, segmentBytes } of keys) {
    keyspace.database = database;
    keyspace.makeRoom(false);
    const ref = keyspace.find(name, 0, name.length, 0);
    if (isReadable(keyspace, ref)) cold.spill(ref, segmentBytes);
    else lostKeys += Number(keyspace.remove(name, 0, name.length, 0));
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
