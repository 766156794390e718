/** KEEPREF, DELREF and ACKED: how the removal of an entry of the open stream treats the consumer groups that refer to it. */
import { StreamId, type Streams, type StreamTrim } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { IdList } from "./id-list.ts";

const POLICIES = ["KEEPREF", "DELREF", "ACKED"] as const;
export type ReferencePolicy = (typeof POLICIES)[number];

export const POLICY_ARGUMENT: string = `[condition: ${POLICIES.join(" | ")}]`;

const LAST_ID = new StreamId().toLast();
const slowest = new StreamId();

export function policyAt(argv: Argv, index: number): ReferencePolicy | null {
  return POLICIES.find((policy) => argv.isWord(index, policy)) ?? null;
}

/** Whether some group has yet to read or acknowledge the entry. */
export function isReferenced({ head, group }: Streams, id: StreamId): boolean {
  for (let rank = 0; rank < head.groups.count; rank += 1) {
    group.openAt(rank);
    if (group.record.lastId.compare(id) < 0 || group.findPending(id)) return true;
  }
  return false;
}

/** Returns whether there were any. */
export function removeReferences({ head, group }: Streams, id: StreamId): boolean {
  let hadAny = false;
  for (let rank = 0; rank < head.groups.count; rank += 1) {
    group.openAt(rank);
    if (!group.acknowledge(id)) continue;
    group.closeAt(rank);
    hadAny = true;
  }
  return hadAny;
}

/** The ID up to which all groups have read, which is valid until the next call, and the sum of their pending entries. */
export function progressOfGroups({ head, group }: Streams): {
  readonly lastId: StreamId;
  readonly pending: number;
} {
  let pending = 0;
  slowest.toLast();
  for (let rank = 0; rank < head.groups.count; rank += 1) {
    group.openAt(rank);
    pending += group.record.pending.count;
    if (group.record.lastId.compare(slowest) < 0) slowest.copyOf(group.record.lastId);
  }
  return { lastId: slowest, pending };
}

/** Returns the number of entries removed. */
export function trimStream(
  streams: Streams,
  trim: StreamTrim,
  policy: ReferencePolicy | null,
): number {
  const { rows } = streams;
  if (policy === null || policy === "KEEPREF") return rows.trim(trim);
  if (policy === "ACKED")
    return rows.trimEach(
      trim,
      progressOfGroups(streams).lastId,
      (id) => !isReferenced(streams, id),
    );
  const removed = new IdList();
  rows.trimEach(trim, LAST_ID, (id) => {
    removed.add(id);
    return true;
  });
  for (let index = 0; index < removed.count; index += 1)
    removeReferences(streams, removed.at(index));
  return removed.count;
}

export const IDS_ARGUMENT = "IDS <ids: numids:integer id...>";
