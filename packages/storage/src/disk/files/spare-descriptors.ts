/**
 * Open files that are kept for the log: when connections have taken all the others, it gives one of these back to the
 * system and opens its own in the place. Somebody may be faster; then the log waits, as it does for room.
 */
import { closeSync, openSync } from "node:fs";
import { devNull } from "node:os";
import { shortageOf } from "../errors.ts";

/** The log opens its next segment and, for a moment, its directory. */
const spareCount = 4;

export class SpareDescriptors {
  readonly #held: number[] = [];

  constructor() {
    this.#refill();
  }

  /** Carries out what opens a file. Throws the system's error when there is no spare one left either. */
  use<T>(open: () => T): T {
    for (;;) {
      try {
        const opened = open();
        this.#refill();
        return opened;
      } catch (error) {
        const spare = shortageOf(error) === "openFiles" ? this.#held.pop() : undefined;
        if (spare === undefined) {
          throw error;
        }
        closeSync(spare);
      }
    }
  }

  close(): void {
    for (const descriptor of this.#held.splice(0)) {
      closeSync(descriptor);
    }
  }

  /** As far as there are any. */
  #refill(): void {
    try {
      while (this.#held.length < spareCount) {
        this.#held.push(openSync(devNull, "r"));
      }
    } catch (error) {
      if (shortageOf(error) !== "openFiles") {
        throw error;
      }
    }
  }
}
