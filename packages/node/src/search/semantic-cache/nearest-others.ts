/**
 * How near different answers are to each other. A question that is as near to an answer as another answer is may well be another
 * question: whoever takes that for a hit gives a wrong answer.
 */
import type { EventLoop } from "../../platform/os/event-loop.ts";
import type { AnswerPlace } from "./answer-place.ts";
import { readAnswer } from "./answer-record.ts";
import type { AnswerSearch } from "./answer-search.ts";
import { AnswersError } from "./errors.ts";
import type { AnswerLimits } from "./limits.ts";
import { plainQuestionIn } from "./question.ts";
import type { StoredAnswers } from "./stored-answers.ts";

export interface NearestOthersPorts {
  readonly search: Pick<AnswerSearch, "nearest" | "some">;
  readonly stored: StoredAnswers;
  readonly limits: AnswerLimits;
  readonly loop: EventLoop;
}

/** The nearest is the answer itself; the next ones may say the same. */
const LOOKED_AT = 8;
/** Searches that are under way at once: what others search for waits for no more. */
const SEARCHES = 4;

export class NearestOthers {
  readonly #ports: NearestOthersPorts;
  #isAtWork = false;

  constructor(ports: NearestOthersPorts) {
    this.#ports = ports;
  }

  /** See AnswersView. One at a time: it takes hundreds of searches, for which those of others would have to wait. */
  async find(places: readonly AnswerPlace[]): Promise<readonly number[]> {
    if (this.#isAtWork) {
      const text =
        "semantic cache entries are being compared for another request; try again in a moment";
      throw new AnswersError("BUSY", text);
    }
    this.#isAtWork = true;
    try {
      return await this.#compare(places);
    } finally {
      this.#isAtWork = false;
    }
  }

  /** The smallest place first: what it has not got is left for the others. */
  async #compare(places: readonly AnswerPlace[]): Promise<readonly number[]> {
    const { search, limits, loop } = this.#ports;
    const endsAtMs = loop.nowMs() + limits.comparingMsMax;
    const found: number[] = [];
    let left = limits.comparedMax;
    for (const [at, place] of places.toReversed().entries()) {
      const keys = await search.some(place, Math.floor(left / (places.length - at)));
      left -= keys.length;
      for (let first = 0; first < keys.length; first += SEARCHES) {
        if (loop.nowMs() >= endsAtMs) return found;
        const some = keys.slice(first, first + SEARCHES);
        const near = await Promise.all(some.map((key) => this.#nearestTo(key, place)));
        found.push(...near.filter((similarity) => similarity !== null));
        // Small places are searched in this thread.
        await new Promise<void>((resolve) => loop.soon(resolve));
      }
    }
    return found;
  }

  /** Null: it is gone, or there is no other one near. */
  async #nearestTo(key: string, place: AnswerPlace): Promise<number | null> {
    const own = this.#read(key);
    if (own === null) return null;
    const near = await this.#ports.search.nearest(place, own.embedding, LOOKED_AT);
    const other = near.find((found) => {
      const answer = found.key === key ? null : this.#read(found.key);
      return answer !== null && answer.text !== own.text && answer.question !== own.question;
    });
    return other?.similarity ?? null;
  }

  #read(key: string) {
    const { stored, limits } = this.#ports;
    const value = stored.living(key);
    const answer = value === null ? null : readAnswer(value);
    if (value === null || answer === null) return null;
    // One that is too long to be looked for is the same as no other.
    const question = plainQuestionIn(value, limits.questionBytesMax) ?? key;
    return { embedding: answer.embedding, text: answer.answer, question };
  }
}
