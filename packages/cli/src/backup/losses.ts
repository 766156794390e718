/** Collects and reports the keys whose values a backup, a restore or an export could not read. */
import type { LostKey } from "@ferrite/node/backup";
import { keyText } from "../terminal/key-text.ts";
import type { World } from "../world.ts";

/** The most keys that a report names. It counts all. */
export const NAMED_KEYS_MAX = 1000;
/** The most reasons that a report gives. */
export const PROBLEMS_MAX = 20;

export class Losses {
  #count = 0;
  #names: string[] = [];
  /** The number of keys that the snapshot itself has lost. They come first. */
  #invalidCount = 0;
  readonly #problems = new Set<string>();

  get count(): number {
    return this.#count;
  }

  /** The field for JSON output, which is absent if nothing is lost. */
  get fields(): Readonly<Record<string, number>> {
    return this.#count === 0 ? {} : { lost_keys: this.#count };
  }

  readonly onLost = ({ database, name }: LostKey): void => {
    if (this.#count++ < NAMED_KEYS_MAX)
      this.#names.push(`${keyText(name)} in database ${database}`);
  };

  readonly onInvalid = (key: LostKey): void => {
    this.onProblem("the snapshot holds invalid values: this is a defect, please report it");
    this.onLost(key);
    this.#invalidCount++;
  };

  readonly onProblem = (text: string): void => {
    if (this.#problems.size < PROBLEMS_MAX) this.#problems.add(text);
  };

  /** Forgets the keys of cold values but not the reasons, before those keys are determined again. */
  clearKeys(): void {
    this.#count = this.#invalidCount;
    this.#names.splice(this.#invalidCount);
  }

  /** Names the keys on standard error, and returns the exit status. */
  report(world: World, consequence: string): number {
    if (this.#count === 0) return 0;
    const more = this.#count - this.#names.length;
    const subject =
      this.#count === 1 ? "the value of 1 key is" : `the values of ${this.#count} keys are`;
    const lines = [
      ...this.#problems,
      ...this.#names.map((name) => `lost key ${name}`),
      ...(more === 0 ? [] : [`${more} more lost keys are not listed`]),
      `${subject} lost; ${consequence}`,
    ];
    for (const line of lines) world.complain(`ferrite: ${line}`);
    return 1;
  }
}
