/** The numbers and texts of a list such as `[1, 2, "three"]`, found without going through all of them. */
import { toNumber, type Members, type Operand } from "./operand.ts";

export class ListMembers implements Members {
  readonly #numbers = new Set<number>();
  readonly #texts = new Set<string>();
  /** What the texts are when they are compared with a number. */
  readonly #textNumbers = new Set<number>();
  #textBytesMax = 0;

  constructor(items: readonly Operand[]) {
    for (const item of items) {
      const number = toNumber(item);
      if (item.kind === "number") this.#numbers.add(number);
      else {
        this.#texts.add(item.bytes.toString("latin1", item.start, item.end));
        this.#textBytesMax = Math.max(this.#textBytesMax, item.end - item.start);
        // The text "nan" is equal to no number, not even to itself as one.
        if (!Number.isNaN(number)) this.#textNumbers.add(number);
      }
    }
  }

  has(operand: Operand): boolean {
    if (operand.kind === "null") return false;
    if (operand.kind === "text") return this.#hasText(operand);
    const number = toNumber(operand);
    return this.#numbers.has(number) || this.#textNumbers.has(number);
  }

  #hasText(operand: Operand): boolean {
    if (this.#numbers.size > 0 && this.#numbers.has(toNumber(operand))) return true;
    const { bytes, start, end } = operand;
    if (this.#texts.size === 0 || end - start > this.#textBytesMax) return false;
    return this.#texts.has(bytes.toString("latin1", start, end));
  }
}
