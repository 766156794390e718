/**
 * Intersection, difference and union of sets. Each function calls `take` with a reader positioned on each member of the
 * result, and returns false after a WRONGTYPE reply.
 */
import { ValueType, type EntryRef, type KeyspaceApi, type SetReader } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { FIRST_OWN_READER, OWN_READERS_MAX, setHas, ITERATION_READER } from "../set-readers.ts";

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
  readonly #keyspace: KeyspaceApi;
  readonly #rest: readonly EntryRef[];

  constructor(keyspace: KeyspaceApi, refs: readonly EntryRef[]) {
    this.#keyspace = keyspace;
    this.readers = refs
      .slice(0, OWN_READERS_MAX)
      .map((ref, at) => keyspace.sets.open(ref, FIRST_OWN_READER + at));
    this.#rest = refs.slice(OWN_READERS_MAX);
  }

  /** Whether any of the sets contains (`has`) or lacks (`!has`) the current member of `asked`. */
  anyMatches(has: boolean, asked: SetReader): boolean {
    for (const set of this.readers) if (set.hasThatOf(asked) === has) return true;
    for (const ref of this.#rest) if (setHas(this.#keyspace, ref, asked) === has) return true;
    return false;
  }
}

/** Stops early when `take` returns false. */
export function intersect(
  context: KeyContext,
  first: number,
  behind: number,
  take: (set: SetReader) => boolean | void,
): boolean {
  const refs = findSets(context, first, behind);
  if (refs === null) return false;
  const { keyspace } = context;
  const [shortest, ...longer] = refs
    .map((ref) => ({ ref, length: keyspace.sets.open(ref).length }))
    .toSorted((a, b) => a.length - b.length)
    .map(({ ref }) => ref);
  const smallest = keyspace.sets.open(shortest, ITERATION_READER);
  const others = new OtherSets(keyspace, longer);
  if (longer.length === 1 && smallest.share(others.readers[0])) {
    while (smallest.nextShared() && take(smallest) !== false);
    return true;
  }
  while (smallest.next()) {
    if (!others.anyMatches(false, smallest) && take(smallest) === false) break;
  }
  return true;
}

export function subtract(
  context: KeyContext,
  first: number,
  take: (set: SetReader) => void,
): boolean {
  const refs = findSets(context, first, context.argv.count);
  if (refs === null) return false;
  const minuend = context.keyspace.sets.open(refs[0], ITERATION_READER);
  const others = new OtherSets(context.keyspace, refs.slice(1));
  while (minuend.next()) {
    if (!others.anyMatches(true, minuend)) take(minuend);
  }
  return true;
}

export function unite(context: KeyContext, first: number, take: (set: SetReader) => void): boolean {
  if (context.argv.count - first === 1) return walkAll(context, first, take);
  const taken = context.keyspace.sets.memberList();
  return walkAll(context, first, (set) => {
    if (taken.add(set)) take(set);
  });
}

/** Visits a member once for each set that contains it. */
export function walkAll(
  context: KeyContext,
  first: number,
  take: (set: SetReader) => void,
): boolean {
  const refs = findSets(context, first, context.argv.count);
  if (refs === null) return false;
  for (const ref of refs) {
    const set = context.keyspace.sets.open(ref, ITERATION_READER);
    while (set.next()) take(set);
  }
  return true;
}
