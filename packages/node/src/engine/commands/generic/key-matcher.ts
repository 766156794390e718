/** Decides which keys a command may list or delete that names none. */
import { KeyAccess, type Glob, type KeyFilter } from "@ferrite/acl";
import { HASH_END, type EntryRef } from "@ferrite/storage";
import { listsOwnKeys } from "../../replay/level-rules.ts";
import type { KeyContext } from "../command.ts";
import { WALK_NS } from "../costs.ts";
import { matchesWithEffort } from "../effort.ts";

/** The work of testing a key against one pattern of its user, besides the key's bytes. */
const PATTERN_NS = 30;

/** The keys that the user may name in some command, or null for all keys. */
export function visibleKeys({ user, keyspace, featureLevel }: KeyContext): KeyFilter | null {
  if (user === undefined || !listsOwnKeys(featureLevel)) return null;
  return user.keyFilter(keyspace.database, KeyAccess.None);
}

/** Accepts the keys of this shard that match both `glob` and `own`, and charges the budget for that. */
export function keyMatcher(
  { keyspace, budget, slots }: KeyContext,
  glob: Glob | null,
  own: KeyFilter | null,
): (ref: EntryRef) => boolean {
  const hasPattern = glob !== null && !glob.matchesAll;
  // A shard also stores the keys of a slot that is being moved.
  const hasHidden = slots?.hasHiddenKeys === true;
  if (!hasPattern && !hasHidden && own === null) return () => true;
  return (ref) => {
    const buffer = keyspace.keyBuffer(ref);
    const start = keyspace.keyStart(ref);
    const end = start + keyspace.keyLength(ref);
    if (hasHidden && slots.hides(buffer, start, end)) return false;
    if (own !== null) budget?.require(own.patternCount * (PATTERN_NS + end - start), 0);
    if (own?.allows(buffer, start, end) === false) return false;
    return !hasPattern || matchesWithEffort(budget, glob, buffer, start, end);
  };
}

/** A user whose keys are rare among those of others gets nil only after this many keys have been examined. */
export const SEARCHED_KEYS_MAX = 1_000_000;
const SEARCH_STEP_KEYS = 100;

/** The first key after a random cursor that matches, or 0. */
export function firstMatch(context: KeyContext, matches: (ref: EntryRef) => boolean): EntryRef {
  const { keyspace, nowMs, budget } = context;
  let found = 0;
  let cursor = BigInt(Math.floor(context.random() * HASH_END));
  const keysMax = Math.min(keyspace.size + 2 * SEARCH_STEP_KEYS, SEARCHED_KEYS_MAX);
  for (let examined = 0; examined < keysMax; examined += SEARCH_STEP_KEYS) {
    budget?.require(SEARCH_STEP_KEYS * WALK_NS, 0);
    cursor = keyspace.scan(cursor, SEARCH_STEP_KEYS, nowMs, (ref) => {
      if (found === 0 && matches(ref)) found = ref;
    });
    if (found !== 0) break;
  }
  return found;
}
