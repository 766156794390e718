/**
 * Limits SORT's copies of the values that BY and GET name. Every element may name the same long value, so a short
 * command could otherwise exhaust memory: as a write on every node, and again at each replay.
 */
import { ByteStrings } from "../algorithms/byte-strings.ts";
import type { KeyContext } from "../command.ts";
import { addCopyEffort, addEffort } from "../effort.ts";
import type { Found } from "./sort-pattern.ts";
import { READ_NS } from "../costs.ts";

/** The limit in logs of release 0.1.0, which had no budgets. */
export const SORT_COPIES_BYTES_MAX: number = 256 * 1024 * 1024;
/** Counted for each copy, in addition to its length. */
export const COPY_OVERHEAD_BYTES = 8;
export const TOO_MUCH_TO_COPY =
  "ERR the values that BY or GET name take more than 256 MiB together: sort fewer elements at a time";

const LOOKUP_STEPS = 16;
const NOTHING: Found = { buffer: Buffer.alloc(0), start: 0, end: 0 };

export class SortCopies {
  readonly strings: ByteStrings = new ByteStrings();
  readonly #budget: KeyContext["budget"];
  #bytesLeft: number;

  constructor({ budget }: KeyContext) {
    this.#budget = budget;
    this.#bytesLeft = budget !== undefined ? Infinity : SORT_COPIES_BYTES_MAX;
  }

  /** Copies a value, or an empty string for a missing one. Returns false if that exceeds the limit. */
  add(found: Found | null): boolean {
    const { buffer, start, end } = found ?? NOTHING;
    this.#bytesLeft -= COPY_OVERHEAD_BYTES + end - start;
    if (this.#bytesLeft < 0) return false;
    // The copies are compared or stored, and their buffer doubles as it grows.
    this.#budget?.require((end - start) * 4 * READ_NS, (COPY_OVERHEAD_BYTES + end - start) * 3);
    addEffort(LOOKUP_STEPS);
    addCopyEffort(end - start);
    this.strings.add(buffer, start, end);
    return true;
  }
}
