/** Saves what is readable of the corrupt segments in a survivor or a backup, because no peer is left to repair them. */
import type { Keyspace } from "@ferrite/storage";
import { dropLost, keyAt, partsBySegment, type OnLost } from "../export/lost-values.ts";
import type { OfflineSegments } from "./offline-segments.ts";

export interface Salvaged {
  /** Why each missing or corrupt segment could not be read. */
  readonly problems: readonly string[];
  /** The number of keys that have lost their value or a part of it. */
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
  const parts = [...partsBySegment(keyspace, corruptSizes.keys()).values()].flat();
  const keys = Array.from(new Set(parts.map(({ ref }) => ref)), (ref) => keyAt(keyspace, ref));
  let lostKeys = 0;
  for (const { database, name } of keys) {
    keyspace.database = database;
    keyspace.makeRoom(false);
    const ref = keyspace.find(name, 0, name.length, 0);
    let losses = 0;
    const remains = dropLost(
      keyspace,
      ref,
      (place) => corruptSizes.has(place.segmentId) && !files.isReadable(place),
      (key) => {
        losses++;
        onLost?.(key);
      },
    );
    if (losses > 0) lostKeys++;
    if (!remains) continue;
    const moves: (readonly [pageId: number, segmentBytes: number])[] = [];
    cold.forEachPlace(ref, ({ segmentId }, pageId) => {
      if (corruptSizes.has(segmentId)) moves.push([pageId, corruptSizes.get(segmentId)!]);
    });
    for (const [pageId, segmentBytes] of moves) {
      if (pageId === 0) cold.spill(ref, segmentBytes);
      else cold.pages.relocate(pageId, segmentBytes);
    }
  }
  keyspace.database = 0;
  while (keyspace.hasWaste) keyspace.makeRoom(true);
  return { problems, lostKeys };
}
