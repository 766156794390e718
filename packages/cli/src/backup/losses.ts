/** Collects and reports the keys whose values a backup, a restore or an export could not read. */
import { hash } from "node:crypto";
import type { LostKey } from "@ferrite/node/backup";
import { keyText } from "../terminal/key-text.ts";
import type { World } from "../world.ts";

/** The most keys and ranges that a report names. It counts all. */
export const NAMED_KEYS_MAX = 1000;
/** The most reasons that a report gives. */
export const PROBLEMS_MAX = 20;

/** Such as `key orders in database 0` or `elements 20 to 39 of key orders in database 0`. */
export function lossText({ database, name, range }: LostKey): string {
  return `${range === undefined ? "" : `${range} of `}key ${keyText(name)} in database ${database}`;
}

export class Losses {
  /** By a hash of each key, whether only a part of it is lost. */
  readonly #keys = new Map<string, boolean>();
  readonly #texts: string[] = [];
  #unlisted = 0;
  /** The keys that the snapshot itself has lost. */
  readonly #invalid: LostKey[] = [];
  readonly #problems = new Set<string>();

  /** The number of keys that are lost wholly or in part. */
  get count(): number {
    return this.#keys.size;
  }

  /** The field for JSON output, which is absent if nothing is lost. */
  get fields(): Readonly<Record<string, number>> {
    return this.count === 0 ? {} : { lost_keys: this.count };
  }

  readonly onLost = (key: LostKey): void => {
    const id = `${key.database} ${hash("sha256", key.name, "base64")}`;
    if (this.#keys.get(id) === false) return;
    this.#keys.set(id, key.range !== undefined);
    if (this.#texts.length < NAMED_KEYS_MAX) this.#texts.push(lossText(key));
    else this.#unlisted++;
  };

  readonly onInvalid = (key: LostKey): void => {
    this.onProblem("the snapshot holds invalid values: this is a defect, please report it");
    this.onLost(key);
    this.#invalid.push(key);
  };

  readonly onProblem = (text: string): void => {
    if (this.#problems.size < PROBLEMS_MAX) this.#problems.add(text);
  };

  /** Forgets the keys of cold values but not the reasons, before those keys are determined again. */
  clearKeys(): void {
    this.#keys.clear();
    this.#texts.length = this.#unlisted = 0;
    for (const key of this.#invalid) this.onLost(key);
  }

  /** Names the losses on standard error, and returns the exit status. */
  report(world: World, consequence: string): number {
    if (this.count === 0) return 0;
    const partly = this.#keys.values().filter(Boolean).toArray().length;
    const wholly = this.count - partly;
    const subjects = [
      wholly === 1 ? "the value of 1 key" : wholly > 1 && `the values of ${wholly} keys`,
      partly === 1 ? "a part of 1 key" : partly > 1 && `parts of ${partly} keys`,
    ].filter(Boolean);
    const lines = [
      ...this.#problems,
      ...this.#texts.map((text) => `lost ${text}`),
      ...(this.#unlisted === 0 ? [] : [`${this.#unlisted} more losses are not listed`]),
      `${subjects.join(" and ")} ${this.count === 1 ? "is" : "are"} lost; ${consequence}`,
    ];
    for (const line of lines) world.complain(`ferrite: ${line}`);
    return 1;
  }
}
