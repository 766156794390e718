/**
 * All answers of a place have as many dimensions. That is judged where an insert is applied, by all nodes alike, so that it holds for
 * inserts through several nodes at once:
 *
 *   what its node sees                  the insert is done only if                        and marks the place as
 *   an answer with as many              that one is still there
 *   one, but they end as they come      nobody has begun the place meanwhile              continued
 *   none at all                         nobody has begun or continued it meanwhile        begun
 *
 * A mark is a change of a key that no answer has. Of those who begin at once one comes through; those who continue are not in each
 * other's way. A member of an older version does not look for the second mark: should a place get two numbers of dimensions by that
 * during an upgrade, the index keeps them apart.
 */
import {
  answerKey,
  NOBODYS_ID,
  type AnswerPlace,
} from "../../../search/semantic-cache/answer-place.ts";
import type { AnswersView } from "../../../search/semantic-cache/answers-view.ts";
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import type { WriteCondition } from "../../../engine/state-machine/conditional-write.ts";
import { HttpError } from "../http-error.ts";
import type { SemanticCacheBackend } from "./semantic-cache-backend.ts";

/** Others are quicker, again and again: a place comes and goes all the time. */
const ATTEMPTS_MAX = 16;
/** Answers that an insert goes by one after the other, as that writes no mark. */
const MEMBER_ATTEMPTS_MAX = 2;
const BEGUN = NOBODYS_ID;
const CONTINUED = `${NOBODYS_ID}-continued`;

export const CHANGING_TOO_QUICKLY =
  "entries in this namespace are changing too quickly; try again in a moment";

export class DimensionAgreement {
  readonly #view: AnswersView;
  readonly #backend: Pick<SemanticCacheBackend, "keyChanges">;

  constructor(view: AnswersView, backend: Pick<SemanticCacheBackend, "keyChanges">) {
    this.#view = view;
    this.#backend = backend;
  }

  /** What is wrong with as many dimensions as far as this node knows, or null. */
  problem(place: AnswerPlace, dimensions: number): HttpError | null {
    return dimensionProblem(this.#view.dimensionsOf(place), dimensions);
  }

  /** `insert` is called until it has not come too late. Resolves to what is wrong, or to null. */
  async insert(
    place: AnswerPlace,
    dimensions: number,
    insert: (condition: WriteCondition | null) => Promise<boolean>,
  ): Promise<HttpError | null> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      // First: each look at the index can bring it further, and "there is none at all" has to hold for all that was looked at.
      const { isCurrent } = this.#view;
      const problem = this.problem(place, dimensions);
      if (problem !== null) return problem;
      const changes = this.#backend.keyChanges();
      // Not all members can judge it.
      if (changes === null) return (await insert(null), null);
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

function marking(place: AnswerPlace, mark: string, changes: number): WriteCondition {
  const name = answerKey(place, mark);
  const before = [encodeRequest(["SET", name, ""]), encodeRequest(["DEL", name])];
  const watched = mark === BEGUN ? [BEGUN, CONTINUED] : [BEGUN];
  const keys = watched.map((id) => Buffer.from(answerKey(place, id)));
  return { keys, wasThere: false, changes, before };
}
