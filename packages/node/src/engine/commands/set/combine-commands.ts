/** The union, intersection and difference of sets. */
import {
  ValueType,
  type ByteRange,
  type MemberList,
  type SetReader,
  type EntryRef,
} from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import { parseInteger } from "../arguments/integer.ts";
import { BulkRow } from "../bulk-row.ts";
import { combinationCost } from "../combination-costs.ts";
import { countedKeys, keyAt, keyRange, read, write, type SharedFacts } from "../builders.ts";
import type { KeyContext, ReadCommand, WriteCommand, WriteContext } from "../command.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import {
  FIRST_OWN_READER,
  OWN_READERS_MAX,
  deadlineIn,
  setHas,
  ITERATION_READER,
} from "../set-readers.ts";
import { LEVEL_0_5 } from "../../feature-level.ts";
import { deadlineNs } from "../element-expiry/element-kind.ts";
import { SEEK_NS } from "../costs.ts";

// Intersection, difference and union of sets. Each function calls `take` with a reader positioned on each member of the
// result, and returns false after a WRONGTYPE reply.

/** Returns false to stop early. */
type Take = (set: SetReader) => boolean | void;
type Combine = (context: KeyContext, first: number, behind: number, take: Take) => boolean;

/** The sets at the key arguments `[first, behind)`, with 0 for a missing key. Returns null after a WRONGTYPE reply. */
function findSets(context: KeyContext, first: number, behind: number): EntryRef[] | null {
  const refs: EntryRef[] = [];
  for (let index = first; index < behind; index++) {
    const ref = findOfTypeToRead(context, index, ValueType.Set);
    if (ref === OTHER_TYPE) return null;
    refs.push(ref);
  }
  return refs;
}

/** The sets that are probed for each member of the iterated set. */
class OtherSets {
  readonly readers: readonly SetReader[];
  readonly #context: KeyContext;
  readonly #rest: readonly EntryRef[];

  constructor(context: KeyContext, refs: readonly EntryRef[]) {
    this.#context = context;
    this.readers = refs
      .slice(0, OWN_READERS_MAX)
      .map((ref, at) => context.keyspace.sets.open(ref, context.nowMs, FIRST_OWN_READER + at));
    this.#rest = refs.slice(OWN_READERS_MAX);
  }

  /** Whether any of the sets contains (`has`) or lacks (`!has`) the current member of `asked`. */
  anyMatches(has: boolean, asked: SetReader): boolean {
    for (const set of this.readers) if (set.hasThatOf(asked) === has) return true;
    for (const ref of this.#rest) if (setHas(this.#context, ref, asked) === has) return true;
    return false;
  }
}

function intersect(context: KeyContext, first: number, behind: number, take: Take): boolean {
  const refs = findSets(context, first, behind);
  if (refs === null) return false;
  const { keyspace, nowMs } = context;
  const [shortest, ...longer] = refs
    .map((ref) => ({ ref, length: keyspace.sets.open(ref, nowMs).length }))
    .toSorted((a, b) => a.length - b.length)
    .map(({ ref }) => ref);
  const smallest = keyspace.sets.open(shortest, nowMs, ITERATION_READER);
  const others = new OtherSets(context, longer);
  if (longer.length === 1 && smallest.share(others.readers[0])) {
    while (smallest.nextShared() && take(smallest) !== false);
    return true;
  }
  while (smallest.next()) {
    if (!others.anyMatches(false, smallest) && take(smallest) === false) break;
  }
  return true;
}

function subtract(context: KeyContext, first: number, behind: number, take: Take): boolean {
  const refs = findSets(context, first, behind);
  if (refs === null) return false;
  const minuend = context.keyspace.sets.open(refs[0], context.nowMs, ITERATION_READER);
  const others = new OtherSets(context, refs.slice(1));
  while (minuend.next()) {
    if (!others.anyMatches(true, minuend) && take(minuend) === false) break;
  }
  return true;
}

function unite(context: KeyContext, first: number, behind: number, take: Take): boolean {
  if (behind - first === 1) return walkAll(context, first, behind, take);
  const taken = context.keyspace.sets.memberList();
  return walkAll(context, first, behind, (set) => !taken.add(set) || take(set));
}

/** Visits a member once for each set that contains it. */
function walkAll(context: KeyContext, first: number, behind: number, take: Take): boolean {
  const refs = findSets(context, first, behind);
  if (refs === null) return false;
  for (const ref of refs) {
    const set = context.keyspace.sets.open(ref, context.nowMs, ITERATION_READER);
    while (set.next()) if (take(set) === false) return true;
  }
  return true;
}

const row = new BulkRow();

function replyFound(context: KeyContext, combine: Combine): void {
  const { argv, reply } = context;
  let count = 0;
  const begin = reply.beginSet();
  row.begin(reply);
  const isFound = combine(context, 1, argv.count, (member) => {
    row.add(member.buffer, member.start, member.end);
    count++;
  });
  row.end();
  if (isFound) reply.endSet(begin, count);
}

const destination = new ArgumentRange();

/** 0 stands for no deadline. */
const later = (one: number, other: number): number => (one && other ? Math.max(one, other) : 0);
const earlier = (one: number, other: number): number => Math.min(one || other, other || one);

/**
 * Replaces the key of argument 1 by the combination of the other keys, and replies with its size. `event` is the keyspace event. A member
 * expires when it would leave a union or an intersection.
 */
function storeMembers(context: WriteContext, event: string, combine: Combine): void {
  const { argv, keyspace, nowMs, reply } = context;
  const members = keyspace.sets.memberList();
  const expiring = keyspace.deadlines.isEmpty
    ? []
    : Array.from({ length: argv.count - 2 }, (_, at) => findKey(context, 2 + at)).filter((ref) =>
        keyspace.deadlines.areIn(ref),
      );
  const takeWithDeadline: Take = (member) => {
    const sources = combine === intersect ? expiring : [];
    const deadlineMs = sources
      .map((ref) => deadlineIn(context, ref, member))
      .reduce(earlier, member.currentDeadlineMs);
    const changeNs = deadlineMs === 0 ? 0 : deadlineNs(argv.length(1));
    context.budget?.require((1 + sources.length) * SEEK_NS + changeNs, 0);
    members.add(member, deadlineMs, later);
  };
  const take: Take = expiring.length > 0 ? takeWithDeadline : (member) => void members.add(member);
  if (!combine(context, 2, argv.count, take)) return;
  const key = destination.set(argv, 1);
  if (members.count > 0) {
    if (!keyspace.sets.build(key, members, nowMs)) addEach(context, key, members);
    context.changed(1, KeyEvent.Set, event);
  } else if (keyspace.remove(key.buffer, key.start, key.end, nowMs)) {
    context.changed(1, KeyEvent.Generic, "del");
  }
  reply.integer(members.count);
}

function addEach({ keyspace, nowMs }: WriteContext, key: ByteRange, members: MemberList): void {
  keyspace.sets.edit(key, 0, nowMs);
  for (let place = keyspace.sets.addFirst(members); place < members.count; place++) {
    keyspace.sets.add(members.seek(place));
  }
  keyspace.sets.takeDeadlines(members);
}

const COMBINATION = {
  group: "set",
  since: "1.0.0",
  keySpecs: [keyRange(1, -1, "RO", "access")],
  syntax: "key...",
  tips: ["nondeterministic_output_order"],
} satisfies SharedFacts;

export const sunion: ReadCommand = read("sunion", COMBINATION, {
  summary: "Returns the union of sets",
  complexity: "O(N) where N is the number of members of all sets",
  cost: combinationCost("union", "set"),
  run: (context) => replyFound(context, unite),
});

const STORED_COMBINATION = {
  group: "set",
  since: "1.0.0",
  flags: ["denyoom"],
  syntax: "destination:key key...",
  grows: "byCopies",
} satisfies SharedFacts;

export const sunionstore: WriteCommand = write("sunionstore", STORED_COMBINATION, {
  summary: "Stores the union of sets",
  complexity: "O(N) where N is the number of members of all sets",
  keySpecs: [keyAt(1, "OW", "update"), keyRange(2, -1, "RO", "access")],
  cost: combinationCost("union", "storedSet"),
  run: (context) => storeMembers(context, "sunionstore", walkAll),
});

export const sinter: ReadCommand = read("sinter", COMBINATION, {
  summary: "Returns the intersection of sets",
  complexity: "O(N*M) in the worst case, for M sets of which the smallest has N members",
  cost: combinationCost("intersection", "set"),
  run(context) {
    replyFound(context, intersect);
  },
});

export const sinterstore: WriteCommand = write("sinterstore", STORED_COMBINATION, {
  summary: "Stores the intersection of sets",
  complexity: "O(N*M) in the worst case, for M sets of which the smallest has N members",
  keySpecs: [keyAt(1, "RW", "update"), keyRange(2, -1, "RO", "access")],
  cost: combinationCost("intersection", "storedSet"),
  run(context) {
    storeMembers(context, "sinterstore", intersect);
  },
});

const CARDINALITY = {
  group: "set",
  since: "8.10.0",
  flags: ["movablekeys"],
  keySpecs: [countedKeys(1, "RO", "access")],
  syntax: "numkeys:integer key... [LIMIT limit:integer]",
} satisfies SharedFacts;

export const sintercard: ReadCommand = read("sintercard", CARDINALITY, {
  summary: "Returns the size of the intersection of sets, up to a limit",
  complexity: "O(N*M) in the worst case, for M sets of which the smallest has N members",
  since: "7.0.0",
  cost: combinationCost("intersection", "count"),
  run: (context) => replySize(context, intersect),
});

export const sunioncard: ReadCommand = read("sunioncard", CARDINALITY, {
  summary: "Returns the size of the union of sets, up to a limit",
  differs: "`APPROX` is accepted, and the result is still exact",
  complexity: "O(N) where N is the number of members of all sets",
  needsLevel: LEVEL_0_5,
  syntax: "numkeys:integer key... [APPROX] [LIMIT limit:integer]",
  cost: combinationCost("union", "distinctCount"),
  run: (context) => replySize(context, unite),
});

export const sdiffcard: ReadCommand = read("sdiffcard", CARDINALITY, {
  summary: "Returns the size of the difference of sets, up to a limit",
  complexity: "O(N) where N is the number of members of all sets",
  needsLevel: LEVEL_0_5,
  cost: combinationCost("difference", "count"),
  run: (context) => replySize(context, subtract),
});

function replySize(context: KeyContext, combine: Combine): void {
  const { argv, reply } = context;
  const keys = parseInteger(argv.buffer, argv.starts[1], argv.ends[1]);
  if (keys === null || keys < 1) return reply.error("ERR numkeys should be greater than 0");
  if (keys > argv.count - 2)
    return reply.error("ERR Number of keys can't be greater than number of args");
  const behind = 2 + Number(keys);
  const limit = readLimit(context, behind, combine === unite);
  if (typeof limit === "string") return reply.error(limit);
  let count = 0;
  if (combine(context, 2, behind, () => ++count < limit)) reply.integer(count);
}

/** Returns the last LIMIT (0 means unlimited), or an error text. */
function readLimit({ argv }: KeyContext, first: number, takesApprox: boolean): number | string {
  let limit = Infinity;
  for (let index = first; index < argv.count; index++) {
    if (takesApprox && argv.isWord(index, "APPROX")) continue;
    if (!argv.isWord(index, "LIMIT") || ++index === argv.count) return SYNTAX_ERROR;
    const wanted = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
    if (wanted === null || wanted < 0) return "ERR LIMIT can't be negative";
    limit = Number(wanted) || Infinity;
  }
  return limit;
}

export const sdiff: ReadCommand = read("sdiff", COMBINATION, {
  summary: "Returns the difference of sets",
  complexity: "O(N) where N is the number of members of all sets",
  cost: combinationCost("difference", "set"),
  run: (context) => replyFound(context, subtract),
});

export const sdiffstore: WriteCommand = write("sdiffstore", STORED_COMBINATION, {
  summary: "Stores the difference of sets",
  complexity: "O(N) where N is the number of members of all sets",
  keySpecs: [keyAt(1, "OW", "update"), keyRange(2, -1, "RO", "access")],
  cost: combinationCost("difference", "storedSet"),
  run: (context) => storeMembers(context, "sdiffstore", subtract),
});
