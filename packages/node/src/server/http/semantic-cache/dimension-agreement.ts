/**
 * Ensures that all entries of a namespace have the same dimensions. Each insert carries a condition that is checked in
 * apply, so this holds for concurrent inserts through different nodes:
 *
 *   the inserting node sees              the insert applies only if               and marks the namespace as
 *   an entry with these dimensions       that entry still exists
 *   such entries, but short-lived ones   no "begun" mark was set since            continued
 *   no entries                           no "begun" or "continued" mark since     begun
 *
 * A mark is a change to a reserved key. Of concurrent first inserts only one succeeds, whereas continuing inserts do
 * not conflict.
 */
import {
  cacheEntryKey,
  NIL_ENTRY_ID,
  type CacheNamespace,
} from "../../../search/semantic-cache/cache-namespace.ts";
import type { SemanticCacheView } from "../../../search/semantic-cache/cache-index.ts";
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import type { WriteCondition } from "../../../engine/state-machine/transaction-record.ts";
import { HttpError } from "../http-error.ts";
import type { SemanticCacheBackend } from "./semantic-cache-backend.ts";

/** Attempts before giving up on a namespace that keeps emptying and refilling. */
const ATTEMPTS_MAX = 16;
/** Attempts that depend on an existing entry, which is preferred because it writes no mark. */
const MEMBER_ATTEMPTS_MAX = 2;
const BEGUN = NIL_ENTRY_ID;
const CONTINUED = `${NIL_ENTRY_ID}-continued`;

export const CHANGING_TOO_QUICKLY =
  "entries in this namespace are changing too quickly; try again in a moment";

export class DimensionAgreement {
  readonly #view: SemanticCacheView;
  readonly #backend: Pick<SemanticCacheBackend, "keyChanges">;

  constructor(view: SemanticCacheView, backend: Pick<SemanticCacheBackend, "keyChanges">) {
    this.#view = view;
    this.#backend = backend;
  }

  problem(place: CacheNamespace, dimensions: number): HttpError | null {
    return dimensionProblem(this.#view.dimensionsOf(place), dimensions);
  }

  /** Retries `insert` until its condition holds. Resolves to a dimension error, or null. */
  async insert(
    place: CacheNamespace,
    dimensions: number,
    insert: (condition: WriteCondition | null) => Promise<boolean>,
  ): Promise<HttpError | null> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      // Read this first. The calls below can advance the index, so a later `isCurrent` would not vouch for their "no
      // entries".
      const { isCurrent } = this.#view;
      const problem = this.problem(place, dimensions);
      if (problem !== null) return problem;
      const changes = this.#backend.keyChanges();
      const member = this.#view.memberOf(place, dimensions);
      let condition: WriteCondition | null;
      if (member === null) condition = isCurrent ? marking(place, BEGUN, changes) : null;
      else if (member.isLiving && attempt < MEMBER_ATTEMPTS_MAX) {
        condition = whileThereIs(member.key, changes);
      } else condition = marking(place, CONTINUED, changes);
      if (condition === null) await this.#view.ready();
      else if (await insert(condition)) return null;
    }
    throw new HttpError(503, CHANGING_TOO_QUICKLY);
  }
}

/** `expected` is null for a namespace without entries. */
export function dimensionProblem(expected: number | null, dimensions: number): HttpError | null {
  if (expected === null || expected === dimensions) return null;
  return new HttpError(400, `dimension mismatch: expected ${expected}, got ${dimensions}`);
}

function whileThereIs(member: string, changes: number): WriteCondition {
  return { keys: [Buffer.from(member, "latin1")], wasThere: true, changes, before: [] };
}

function marking(place: CacheNamespace, mark: string, changes: number): WriteCondition {
  const name = cacheEntryKey(place, mark);
  const before = [encodeRequest(["SET", name, ""]), encodeRequest(["DEL", name])];
  const watched = mark === BEGUN ? [BEGUN, CONTINUED] : [BEGUN];
  const keys = watched.map((id) => Buffer.from(cacheEntryKey(place, id)));
  return { keys, wasThere: false, changes, before };
}
