import { StreamId, ValueType, type StreamTrim } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { READ_NS, largestOption, SEEK_NS, WALK_NS } from "../costs.ts";
import { integerAt } from "../arguments/integer.ts";
import type { Cost, Estimate } from "../views/budget-view.ts";
import { LEVEL_0_4 } from "../../feature-level.ts";
import { chargesNames } from "../../replay/level-rules.ts";
import { readEdge, readId } from "./parse-stream-id.ts";
import { parseReadOptions, type ReadOptions } from "./read-options.ts";
import { policyAt, progressOfGroups, type ReferencePolicy } from "./references.ts";
import { TrimOptions } from "./trim-options.ts";

/** The cost of replying with one entry. */
const ENTRY_NS = 600;
/** The cost of delivering, claiming or acknowledging one entry. */
const PENDING_NS = 5000;
const PENDING_BYTES = 64;
/** The cost of looking up and storing an idempotent ID, and of removing old ones. */
export const IDEMPOTENT_ID_NS = 60_000;
export const IDEMPOTENT_ID_BYTES = 128;
const OPEN_BRACKET = 0x28;

const from = new StreamId();
const to = new StreamId();
const last = new StreamId().toLast();
const name = new ArgumentRange();

function openStream(estimate: Estimate, index: number): boolean {
  const ref = estimate.find(index, ValueType.Stream);
  if (ref !== 0) estimate.keyspace.streams.open(ref);
  return ref !== 0;
}

function openGroup(estimate: Estimate, index: number, groupIndex: number): boolean {
  return (
    openStream(estimate, index) &&
    estimate.keyspace.streams.group.open(name.set(estimate.argv, groupIndex))
  );
}

/** An exclusive bound is taken as inclusive. False for `$`, `>` and malformed IDs. */
function readBound({ argv }: Estimate, index: number, id: StreamId): boolean {
  const { buffer, starts, ends } = argv;
  const start = starts[index] + Number(buffer[starts[index]] === OPEN_BRACKET);
  return (
    readEdge(buffer, start, ends[index], id) ||
    readId(buffer, start, ends[index], id, id === to ? "last" : "first")
  );
}

/** Finding an entry decodes its row, which is long if the entry has many fields. Returns the bytes of one entry of that row. */
function addRow(estimate: Estimate, id: StreamId): number {
  const { head, rows } = estimate.keyspace.streams;
  if (head.sizes.count === 0) return 0;
  const { listpackBytes, entries, deleted } = rows.sizeAt(rows.rankOf(id));
  estimate.work(SEEK_NS + listpackBytes * READ_NS);
  return listpackBytes / (entries + deleted);
}

/** Charges a write for replying with `count` entries, which are assumed to resemble those near `id`. */
function addEntries(estimate: Estimate, id: StreamId, count: number): void {
  const bytes = addRow(estimate, id) * count;
  estimate.work(bytes * READ_NS);
  estimate.temporary(2 * (bytes + count * PENDING_BYTES));
}

/** Charges a read for at most `most` entries between `from` and `to`. */
function addRange(estimate: Estimate, most: number): void {
  const { head, range } = estimate.keyspace.streams;
  const nsEach = ENTRY_NS + addRow(estimate, from) * READ_NS;
  estimate.workFor(Math.min(most, head.length), nsEach, () => range.count(from, to, most));
}

/** Each argument from `first` on may name an entry. */
export function namedEntriesCost(first: number, isReplied: boolean): Cost {
  return (estimate) => {
    if (!openStream(estimate, 1)) return;
    for (let index = first; index < estimate.argv.count; index++) {
      estimate.work(SEEK_NS);
      if (readBound(estimate, index, from)) addEntries(estimate, from, Number(isReplied));
    }
  };
}

/** A claim looks its consumer up by name. */
function addClaimNames(estimate: Estimate, count: number): void {
  if (chargesNames(estimate.featureLevel)) estimate.work(count * estimate.argv.length(3) * READ_NS);
}

const claimedEntriesCost = namedEntriesCost(5, true);

export const claimCost: Cost = (estimate) => {
  addClaimNames(estimate, estimate.argv.count - 5);
  claimedEntriesCost(estimate);
};

export function streamRangeCost(fromIndex: number, toIndex: number): Cost {
  return (estimate) => {
    if (!openStream(estimate, 1)) return;
    if (!readBound(estimate, fromIndex, from) || !readBound(estimate, toIndex, to)) return;
    addRange(estimate, largestOption(estimate.argv, "COUNT", 4) || Infinity);
  };
}

/** Every release has charged CLAIM, also below the level at which a read accepts it. */
function chargedOptions({ argv, featureLevel }: Estimate, isGroup: boolean): ReadOptions | string {
  return parseReadOptions(argv, isGroup, Math.max(featureLevel, LEVEL_0_4));
}

export const streamReadCost: Cost = (estimate) => {
  const options = chargedOptions(estimate, false);
  if (typeof options === "string") return;
  const { keysFrom, streams, most } = options;
  for (let index = keysFrom; index < keysFrom + streams; index++) {
    if (!openStream(estimate, index)) continue;
    to.toLast();
    if (readBound(estimate, index + streams, from)) addRange(estimate, most);
    else addRow(estimate, last);
  }
};

/** XREADGROUP CLAIM sorts the pending entries, and may have to skip any number that were deleted. */
function addClaims(estimate: Estimate, pending: number, most: number): void {
  const { firstId, maxDeletedId } = estimate.keyspace.streams.head;
  const claimed = Math.min(pending, most);
  const sought = maxDeletedId.compare(firstId) > 0 ? pending : claimed;
  estimate.work((pending * SEEK_NS) / 2 + (sought + claimed) * PENDING_NS);
  estimate.temporary((pending + claimed) * PENDING_BYTES);
  addEntries(estimate, firstId, claimed);
}

export const groupReadCost: Cost = (estimate) => {
  const { argv, keyspace } = estimate;
  const options = chargedOptions(estimate, true);
  if (typeof options === "string") return;
  const { group, range } = keyspace.streams;
  const { keysFrom, streams, most } = options;
  // Where a stream is named again, its history includes what this request has delivered.
  const delivered = new Map<number, number>();
  for (let index = keysFrom; index < keysFrom + streams && !estimate.isOverBudget; index++) {
    if (!openGroup(estimate, index, options.group)) continue;
    const ref = estimate.find(index);
    let count = delivered.get(ref) ?? 0;
    if (!readBound(estimate, index + streams, from) || from.isLast) {
      from.copyOf(group.record.lastId);
      const pending = options.claimIdleMs === null ? 0 : count + group.record.pending.count;
      if (pending > 0) addClaims(estimate, pending, most);
      count = most === 1 ? 1 : range.count(from, last, most);
      delivered.set(ref, count + pending);
      estimate.store(count * PENDING_BYTES);
    } else if (group.findConsumer(name.set(argv, options.group + 1))) {
      count = Math.min(most, count + group.ownedCount(group.consumer.number));
    }
    estimate.work((1 + count) * PENDING_NS);
    addEntries(estimate, from, count);
  }
};

export const autoClaimCost: Cost = (estimate) => {
  if (!openGroup(estimate, 1, 2)) return;
  const { count } = estimate.keyspace.streams.group.record.pending;
  const wanted = largestOption(estimate.argv, "COUNT", 6) || 100;
  // XAUTOCLAIM examines up to ten pending entries for each that it may claim.
  estimate.work(Math.min(wanted * 10, count) * 2 * PENDING_NS);
  addClaimNames(estimate, Math.min(wanted, count));
  if (readBound(estimate, 5, from)) addEntries(estimate, from, Math.min(wanted, count));
};

export const pendingCost: Cost = (estimate) => {
  if (!openGroup(estimate, 1, 2)) return;
  const { argv, keyspace } = estimate;
  const { pending, consumers } = keyspace.streams.group.record;
  const hasIdle = argv.count > 3 && argv.isWord(3, "IDLE");
  if (hasIdle) estimate.work(pending.count * (argv.count > 8 ? SEEK_NS / 2 : WALK_NS));
  const count =
    argv.count === 3 ? consumers.count : Math.min(integerAt(argv, hasIdle ? 7 : 5), pending.count);
  estimate.work(count * 2 * SEEK_NS);
  estimate.temporary(count * 48);
};

export const consumerRemovalCost: Cost = (estimate) => {
  const { group } = estimate.keyspace.streams;
  if (openGroup(estimate, 2, 3) && group.findConsumer(name.set(estimate.argv, 4))) {
    estimate.work(group.ownedCount(group.consumer.number) * SEEK_NS);
  }
};

export const consumersInfoCost: Cost = (estimate) => {
  if (openGroup(estimate, 2, 3))
    estimate.work(estimate.keyspace.streams.group.record.consumers.count * PENDING_NS);
};

export const groupsInfoCost: Cost = (estimate) => {
  if (openStream(estimate, 2))
    estimate.work(estimate.keyspace.streams.head.groups.count * PENDING_NS);
};

export const streamInfoCost: Cost = (estimate) => {
  if (!openStream(estimate, 2)) return;
  const { argv, keyspace } = estimate;
  const { head, group } = keyspace.streams;
  estimate.work(PENDING_NS + head.sizes.count * WALK_NS);
  if (argv.count === 3) return;
  const given = integerAt(argv, 5);
  const most = given === 0 ? Infinity : Math.max(given || 0, 10);
  estimate.work(Math.min(most, head.length) * ENTRY_NS);
  for (let rank = 0; rank < head.groups.count; rank++) {
    group.openAt(rank);
    const lists = 1 + group.record.consumers.count;
    estimate.work((lists + Math.min(lists * most, group.record.pending.count)) * PENDING_NS);
  }
};

const deletedEntriesCost = namedEntriesCost(4, false);

/** XDELEX and XACKDEL. */
export const deletionCost: Cost = (estimate) => {
  if (!openStream(estimate, 1)) return;
  const { argv, keyspace } = estimate;
  let groups = 1;
  for (let index = 2; index < argv.count; index++) {
    if ((policyAt(argv, index) ?? "KEEPREF") !== "KEEPREF")
      groups = 1 + keyspace.streams.head.groups.count;
  }
  // The group is looked up by its name for each ID.
  estimate.work((argv.count - 4) * (groups * PENDING_NS + argv.length(2) * READ_NS));
  deletedEntriesCost(estimate);
};

const releasedEntriesCost = namedEntriesCost(6, false);

export const releaseCost: Cost = (estimate) => {
  estimate.work((estimate.argv.count - 6) * PENDING_NS);
  estimate.store((estimate.argv.count - 6) * PENDING_BYTES);
  releasedEntriesCost(estimate);
};

export const idempotencyResetCost: Cost = (estimate) => {
  if (openStream(estimate, 1))
    estimate.work(PENDING_NS + estimate.keyspace.streams.head.idempotentIds.count * 20);
};

/** XADD and XTRIM. */
export function trimCost(isAdding: boolean): Cost {
  return (estimate) => {
    const { argv } = estimate;
    if (argv.isWord(2, "*")) return;
    const options = new TrimOptions(estimate, isAdding);
    if (options.read() !== null) return;
    if (options.producer !== 0) {
      const hashedBytes =
        options.idempotentId === 0 ? argv.ends[argv.count - 1] - argv.starts[0] : 0;
      estimate.work(IDEMPOTENT_ID_NS + 2 * hashedBytes * READ_NS);
      estimate.store(
        IDEMPOTENT_ID_BYTES + 2 * argv.length(options.producer) + argv.length(options.idempotentId),
      );
    }
    if (options.trim !== null && openStream(estimate, 1))
      addTrim(estimate, options.trim, options.policy);
  };
}

function addTrim(
  estimate: Estimate,
  { lengthMax, minId, limit }: StreamTrim,
  policy: ReferencePolicy | null,
): void {
  const { streams } = estimate.keyspace;
  const { head, range } = streams;
  const most = limit || Infinity;
  const excess = (): number =>
    minId === null
      ? Math.min(Math.max(head.length - lengthMax, 0), most)
      : range.count(from.toFirst(), minId, most);
  // Whole rows are removed, so an entry costs little.
  if (policy === null || policy === "KEEPREF") return estimate.workFor(head.length, 20, excess);
  let examined = excess();
  if (policy === "DELREF") estimate.temporary(examined * PENDING_BYTES);
  else {
    const { lastId, pending } = progressOfGroups(streams);
    const mayTrim = examined > 0 || head.length === lengthMax;
    examined = mayTrim ? range.count(from.toFirst(), lastId, examined + pending) : 0;
  }
  const groupNs = policy === "DELREF" ? PENDING_NS : SEEK_NS;
  const entryNs = ENTRY_NS + addRow(estimate, head.firstId) * READ_NS;
  estimate.work((1 + examined) * (entryNs + head.groups.count * groupNs));
}

export const idempotentRecordCost: Cost = (estimate) => {
  const { argv } = estimate;
  estimate.work(IDEMPOTENT_ID_NS);
  estimate.store(IDEMPOTENT_ID_BYTES + 2 * argv.length(2) + argv.length(3));
  if (openStream(estimate, 1) && readBound(estimate, 4, from)) addRow(estimate, from);
};
