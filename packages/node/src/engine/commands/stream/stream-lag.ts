/** How far a consumer group has read, by Redis' rules: exact, or not known. */
import {
  addCounters,
  subtractCounters,
  UNKNOWN_READ,
  type GroupRecord,
  type Counter,
  type StreamHead,
  type StreamId,
} from "@ferrite/storage";

/** Entries that are still to be read; null when that can not be told. */
export function lagOf(head: StreamHead, group: GroupRecord): Counter | null {
  if (head.added === 0) return 0;
  const read =
    group.entriesRead !== UNKNOWN_READ && !isDeletedFrom(head, group.lastId)
      ? group.entriesRead
      : readUpTo(head, group.lastId);
  return read === UNKNOWN_READ ? null : subtractCounters(head.added, read);
}

/** Counts the entry that a group reads now, and moves the group on to it. */
export function countRead(head: StreamHead, group: GroupRecord, id: StreamId): void {
  if (group.entriesRead !== UNKNOWN_READ && !isDeletedFrom(head, id)) {
    group.entriesRead = addCounters(group.entriesRead, 1);
  } else if (head.added !== 0) {
    group.entriesRead = readUpTo(head, id);
  }
  group.lastId.copyOf(id);
}

/** How many entries there ever were up to this one, or UNKNOWN_READ. */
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

/** Whether entries are missing from this id on, between those that are there. */
function isDeletedFrom({ length, firstId, maxDeletedId }: StreamHead, id: StreamId): boolean {
  if (length === 0 || maxDeletedId.isFirst || firstId.compare(maxDeletedId) > 0) return false;
  return id.compare(maxDeletedId) <= 0;
}
