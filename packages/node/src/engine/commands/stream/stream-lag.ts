/** How far a consumer group has read: exact, or unknown. */
import {
  addCounters,
  subtractCounters,
  UNKNOWN_READ,
  type GroupRecord,
  type Counter,
  type StreamHead,
  type StreamId,
} from "@ferrite/storage";
import { countsSkippedEntries } from "../../replay/level-rules.ts";

/** The number of entries that the group has yet to read; null if it is unknown. */
export function lagOf(
  head: StreamHead,
  group: GroupRecord,
  featureLevel: number | undefined,
): Counter | null {
  const { length, firstId, maxDeletedId } = head;
  if (head.added === 0) return 0;
  const hasAllUnread =
    length === 0 || (group.lastId.compare(firstId) < 0 && maxDeletedId.compare(firstId) < 0);
  if (hasAllUnread && countsSkippedEntries(featureLevel)) return length;
  const read =
    group.entriesRead !== UNKNOWN_READ && !isDeletedFrom(head, group.lastId)
      ? group.entriesRead
      : readUpTo(head, group.lastId);
  return read === UNKNOWN_READ ? null : subtractCounters(head.added, read);
}

/** Advances the group to the entry `id`, and updates its count of entries read. */
export function countRead(
  head: StreamHead,
  group: GroupRecord,
  id: StreamId,
  featureLevel: number,
): void {
  const mayHaveSkipped = countsSkippedEntries(featureLevel)
    ? group.lastId.compare(head.firstId) < 0 || isDeletedFrom(head, group.lastId)
    : isDeletedFrom(head, id);
  if (group.entriesRead !== UNKNOWN_READ && !mayHaveSkipped) {
    group.entriesRead = addCounters(group.entriesRead, 1);
  } else if (head.added !== 0) {
    group.entriesRead = readUpTo(head, id);
  }
  group.lastId.copyOf(id);
}

/** The number of entries ever added up to and including `id`, or UNKNOWN_READ. */
export function readUpTo(head: StreamHead, id: StreamId): Counter {
  if (head.added === 0) return 0;
  const toLast = id.compare(head.lastId);
  if (head.length === 0 && toLast <= 0) return head.added;
  if (toLast === 0) return head.added;
  if (toLast > 0) return UNKNOWN_READ;
  const { firstId, maxDeletedId } = head;
  if (!maxDeletedId.isFirst && maxDeletedId.compare(firstId) >= 0) return UNKNOWN_READ;
  const toFirst = id.compare(firstId);
  if (toFirst > 0) return UNKNOWN_READ;
  return addCounters(subtractCounters(head.added, head.length), toFirst === 0 ? 1 : 0);
}

/** Whether the stream has a gap of deleted entries at or after `id`. */
function isDeletedFrom({ length, firstId, maxDeletedId }: StreamHead, id: StreamId): boolean {
  if (length === 0 || maxDeletedId.isFirst || firstId.compare(maxDeletedId) > 0) return false;
  return id.compare(maxDeletedId) <= 0;
}
