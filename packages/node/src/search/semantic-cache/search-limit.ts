/** So many searches at a time, each for so long. One that is given up counts until it has noticed. */
import type { EventLoop } from "../../platform/os/event-loop.ts";
import { AnswersError } from "./errors.ts";
import type { AnswerLimits } from "./limits.ts";

/** Both throw when the search is given up. */
export interface Deadline {
  readonly check: () => void;
  /** It has all its time again. */
  readonly renew: () => void;
}

export class SearchLimit {
  readonly #limits: AnswerLimits;
  readonly #loop: EventLoop;
  readonly #lateError: () => AnswersError;
  #underWay = 0;

  constructor(limits: AnswerLimits, loop: EventLoop, lateError: () => AnswersError) {
    this.#limits = limits;
    this.#loop = loop;
    this.#lateError = lateError;
  }

  async run<Found>(search: (deadline: Deadline) => Promise<Found>): Promise<Found> {
    const { searchMsMax, searchesMax } = this.#limits;
    if (this.#underWay >= searchesMax) {
      const text =
        `${searchesMax} semantic cache searches are already running on this node; try again in ` +
        "a moment";
      throw new AnswersError("BUSY", text);
    }
    this.#underWay++;
    const { promise: late, reject } = Promise.withResolvers<never>();
    let lateness: AnswersError | null = null;
    const end = this.#loop.after(searchMsMax, () => {
      lateness = this.#lateError();
      reject(lateness);
    });
    const check = (): void => {
      if (lateness !== null) throw lateness;
    };
    const renew = (): void => {
      check();
      end.refresh();
    };
    const done = search({ check, renew }).finally(() => this.#underWay--);
    try {
      return await Promise.race([done, late]);
    } finally {
      end.close();
    }
  }
}
