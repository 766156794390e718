/** Generates valid and invalid FILTER expressions for VSIM, over the fields of the recorded attributes. */
import type { Prng } from "./prng.ts";

const FIELDS = "year title genres rating ok none deep missing a-b _c 5".split(" ");
const NUMBERS = "0 1 -1 5 7 8.7 1984 1999 2000 1e3 0.5 .5 1. 1e400 00012 1.2.3 3e".split(" ");
const TEXTS = [
  '"The Matrix"',
  "'matrix'",
  '"action"',
  "'x'",
  '""',
  '"1984"',
  "' 7'",
  '"nan"',
  '"0x10"',
  '"a\\"b"',
  "'it\\'s'",
  '"null"',
  '"\xe9"',
];
const BINARY = "+ - * / % ** > >= < <= == != in and && or || == == in and or".split(" ");
const FAULTS = ["(", ")", "!", "-", " ", ".", '"', "=", "null", "\0", "\n", "not ", "[", ",", "e"];

export class FilterGenerator {
  readonly #random: Prng;

  constructor(random: Prng) {
    this.#random = random;
  }

  expression(): string {
    const text = this.#operand(this.#random.below(4));
    return this.#random.oneIn(5) ? this.#spoil(text) : text;
  }

  #operand(depth: number): string {
    if (depth === 0) return this.#value();
    const random = this.#random;
    if (random.oneIn(6)) return `${random.pick(["!", "not ", "! "])}${this.#operand(depth - 1)}`;
    const space = random.oneIn(5) ? "" : " ";
    const left = this.#operand(depth - 1);
    const text = `${left}${space}${random.pick(BINARY)}${space}${this.#operand(depth - 1)}`;
    return random.oneIn(3) ? `(${text})` : text;
  }

  #value(): string {
    const random = this.#random;
    const kind = random.below(10);
    if (kind < 5) return `.${random.pick(FIELDS)}`;
    if (kind < 7) return random.pick(NUMBERS);
    if (kind === 7) return random.pick(TEXTS);
    if (kind === 8) return "null ";
    const items = Array.from({ length: random.below(4) }, () =>
      random.pick(random.oneIn(2) ? NUMBERS : TEXTS),
    );
    return `[${items.join(random.pick([",", ", ", " ,"]))}${random.oneIn(9) ? "," : ""}]`;
  }

  /** Deletes a character or inserts a stray token. */
  #spoil(text: string): string {
    const at = this.#random.below(text.length + 1);
    const end = this.#random.oneIn(2) ? at + 1 : at;
    return text.slice(0, at) + (end > at ? "" : this.#random.pick(FAULTS)) + text.slice(end);
  }
}
