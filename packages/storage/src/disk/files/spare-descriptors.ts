/**
 * File descriptors reserved for the log. When connections have used up all others, the log closes one of these and opens its file
 * instead. If another thread takes the descriptor first, the log waits, as it does for disk space.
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

  /** Runs `open`, releasing spare descriptors as needed. Throws the system error if none is left. */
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

  /** Reserves as many descriptors as are available, up to `spareCount`. */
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
