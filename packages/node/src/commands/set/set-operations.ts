/**
 * What sets have in common, what only the first one has, and what any of them has. Each hands the members to `take`, as the set
 * that stands on them, and returns false when a key holds another type and the client was told.
 */
import { ValueType, type SetReader } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";

/** The sets whose keys are arguments `first` to before `behind`; null after a WRONGTYPE answer. */
function openSets(context: KeyContext, first: number, behind: number): SetReader[] | null {
  const sets: SetReader[] = [];
  for (let index = first; index < behind; index++) {
    const ref = findOfTypeToRead(context, index, ValueType.Set);
    if (ref === OTHER_TYPE) return null;
    sets.push(context.keyspace.sets.open(ref, sets.length));
  }
  return sets;
}

/** Until `take` returns false. */
export function intersect(
  context: KeyContext,
  first: number,
  behind: number,
  take: (set: SetReader) => boolean | void,
): boolean {
  const sets = openSets(context, first, behind);
  if (sets === null) return false;
  const lengths = new Map(sets.map((set) => [set, set.length]));
  const [smallest, ...others] = sets.toSorted((a, b) => lengths.get(a)! - lengths.get(b)!);
  if (others.length === 1 && smallest.share(others[0])) {
    while (smallest.nextShared() && take(smallest) !== false);
    return true;
  }
  while (smallest.next()) {
    if (allHave(others, smallest) && take(smallest) === false) break;
  }
  return true;
}

function allHave(sets: readonly SetReader[], asked: SetReader): boolean {
  for (const set of sets) {
    if (!set.hasThatOf(asked)) return false;
  }
  return true;
}

export function subtract(
  context: KeyContext,
  first: number,
  take: (set: SetReader) => void,
): boolean {
  const sets = openSets(context, first, context.argv.count);
  if (sets === null) return false;
  const [minuend, ...others] = sets;
  while (minuend.next()) {
    if (!others.some((set) => set.hasThatOf(minuend))) take(minuend);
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

/** A member comes once for each set that has it. */
export function walkAll(
  context: KeyContext,
  first: number,
  take: (set: SetReader) => void,
): boolean {
  const sets = openSets(context, first, context.argv.count);
  if (sets === null) return false;
  for (const set of sets) {
    while (set.next()) take(set);
  }
  return true;
}
