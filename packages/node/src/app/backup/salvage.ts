/** Saves the readable values of corrupt segments in a survivor or a backup, because no peer is left to repair them. */
import { KeyspaceError, type ColdPlace, type Keyspace } from "@ferrite/storage";
import { keyAt, partsBySegment, type OnLost } from "../export/segment-reading.ts";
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
  // The scan does not visit flushed keys and deleted collections, whose stubs would keep a corrupt segment in use.
  while (keyspace.hasWaste) keyspace.makeRoom(true);
  const parts = [...partsBySegment(keyspace, corruptSizes.keys()).values()]
    .flat()
    .map(({ ref, place, pageId }) => ({ key: keyAt(keyspace, ref), place, pageId }));
  let lostKeys = 0;
  for (const { key, place, pageId } of parts) {
    const { name } = key;
    keyspace.database = key.database;
    keyspace.makeRoom(false);
    const ref = keyspace.find(name, 0, name.length, 0);
    // The key has already lost another page.
    if (ref === 0) continue;
    const segmentBytes = corruptSizes.get(place.segmentId)!;
    if (!isReadable(files, place)) {
      lostKeys += Number(keyspace.remove(name, 0, name.length, 0));
      onLost?.(key);
    } else if (pageId === 0) cold.spill(ref, segmentBytes);
    else cold.pages.relocate(pageId, segmentBytes);
  }
  keyspace.database = 0;
  while (keyspace.hasWaste) keyspace.makeRoom(true);
  return { problems, lostKeys };
}

function isReadable(files: OfflineSegments, place: ColdPlace): boolean {
  try {
    files.read(place);
    return true;
  } catch (error) {
    if (error instanceof KeyspaceError && error.code === "COLD_UNREADABLE") return false;
    throw error;
  }
}
