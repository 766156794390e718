/** The arguments of generated requests: mostly valid, often edge cases, sometimes invalid. */
import type { Prng } from "./prng.ts";

/** There are few keys, so that commands collide. */
const KEYS = ["a", "b", "c", "key:1", "key:2", "", "\x00\xff", "K"];

const INTEGERS = [
  "0",
  "1",
  "-1",
  "2",
  "5",
  "10",
  "-3",
  "100",
  "9999",
  "10000",
  "4294967296",
  "-4294967297",
  "9007199254740991",
  "9007199254740993",
  "-9007199254740992",
  "9223372036854775806",
  "9223372036854775807",
  "-9223372036854775807",
  "-9223372036854775808",
  "9223372036854775808",
  "-9223372036854775809",
  "999999999999999",
  "1000000000000000",
  "-999999999999999",
];

const NOT_INTEGERS = [
  "",
  "abc",
  "1.5",
  "+1",
  "01",
  "-0",
  " 1",
  "1 ",
  "1e3",
  "0x10",
  "--1",
  "-",
  "1\x00",
];

const FLOATS = [
  "0.1",
  "0.2",
  "-0.3",
  "1.5",
  "3.0e3",
  "1e-5",
  "1E+5",
  ".5",
  "5.",
  "0x1.8p1",
  "-0x.fp-2",
  "1e17",
  "1e-17",
  "1e-18",
  "123456789.987654321",
  "0.00000000000000001",
  "99999999999999999999",
  "1e300",
  "-1e300",
  "1e4931",
  "-1e4932",
  "1e-4940",
  "1e5000",
  "inf",
  "-Infinity",
  "nan",
  "1e",
  "0x",
  "18446744073709551616.5",
  "36893488147419103233",
  "0.99999999999999999",
  "-0.000000000000000004",
  "2.5000000000000000005",
];

const TEXTS = [
  "",
  "x",
  "hello",
  "Hello World",
  "\r\n",
  "\x00",
  "\xff\xfe",
  "ohmytext",
  "mynewtext",
  "exactly forty-four bytes long, no byte more!",
  "one byte more than what Redis would embed....",
];

const PATTERNS = [
  "*",
  "**",
  "a",
  "a*",
  "*a",
  "?",
  "??",
  "key:*",
  "key:?",
  "key:[12]",
  "[a-b]",
  "[^a]",
  "[b-a]",
  "\\a",
  "[",
  "[^",
  "[a",
  "[a-",
  "a\\",
  "*:*",
  "*[0-9]",
  "",
  "[\x80-\xff]",
  "\x00*",
  "[k-l]ey*1",
  "*e*y*",
  "k*[^2]",
  "[]a]",
  "[a\\]b]",
];

const NUMBERED: readonly (readonly [name: string, share: number])[] = [
  ["integer", 6],
  ["small", 4],
  ["notInteger", 1],
];

export class RequestWords {
  readonly #random: Prng;
  #spans = 0;

  constructor(random: Prng) {
    this.#random = random;
  }

  key(): string {
    return this.#random.pick(KEYS);
  }

  keys(): string[] {
    return Array.from({ length: 1 + this.#random.below(4) }, () => this.key());
  }

  text(): string {
    const kind = this.#random.below(10);
    if (kind < 4) return this.#random.pick(TEXTS);
    if (kind < 7) return this.#random.pick(INTEGERS);
    if (kind < 8) return this.#random.pick(FLOATS);
    if (kind < 9) return this.#random.pick(NOT_INTEGERS);
    return String.fromCharCode(
      ...Array.from({ length: this.#random.below(60) }, () => this.#random.below(256)),
    );
  }

  integer(): string {
    const total = NUMBERED.reduce((sum, [, share]) => sum + share, 0);
    let at = this.#random.below(total);
    for (const [name, share] of NUMBERED) {
      if (at < share) return this.#integerOf(name);
      at -= share;
    }
    return "1";
  }

  /** An offset that either keeps the string small or is refused. */
  offset(): string {
    if (this.#random.oneIn(12)) return this.#random.pick(["536870912", "9223372036854775807"]);
    if (this.#random.oneIn(10)) return this.#random.pick(NOT_INTEGERS);
    return String(this.#random.below(70) - 3);
  }

  float(): string {
    if (this.#random.oneIn(3)) return this.integer();
    if (this.#random.oneIn(3)) return this.#madeUpFloat();
    return this.#random.pick(FLOATS);
  }

  pattern(): string {
    return this.#random.pick(PATTERNS);
  }

  /** A float from the whole range of a long double, with up to 40 integer digits. */
  anyFloat(): string {
    const magnitude = this.#random.pick([1, 5, 20, 40, 400, 5000]);
    const exponent = this.#random.below(2 * magnitude) - magnitude;
    const sign = this.#random.pick(["", "-"]);
    const digits = this.#from("0123456789", 1 + this.#random.below(40));
    const fraction = this.#from("0123456789", this.#random.below(20));
    if (this.#random.oneIn(6)) {
      const hexadecimal = this.#from("0123456789abcdefABCDEF", 1 + this.#random.below(20));
      return `${sign}0x${hexadecimal}.${hexadecimal.slice(0, 3)}p${exponent}`;
    }
    return `${sign}${digits}.${fraction}e${exponent}`;
  }

  /** A string over a small alphabet, so that texts and patterns often match. */
  similar(alphabet: string, lengthMax: number): string {
    return this.#from(alphabet, this.#random.below(lengthMax + 1));
  }

  #from(alphabet: string, length: number): string {
    return Array.from({ length }, () => alphabet[this.#random.below(alphabet.length)]).join("");
  }

  oneIn(chances: number): boolean {
    return this.#random.oneIn(chances);
  }

  below(bound: number): number {
    return this.#random.below(bound);
  }

  pick<Item>(items: readonly Item[]): Item {
    return this.#random.pick(items);
  }

  /** Calls `make` between 1 and `most` times. */
  several<T>(most: number, make: () => T): T[] {
    return Array.from({ length: 1 + this.#random.below(most) }, make);
  }

  word(words: readonly string[]): string {
    const word = this.#random.pick(words);
    return this.#random.oneIn(4) ? word.toLowerCase() : word;
  }

  /** Random options with their arguments, in any order and sometimes invalid. */
  options(words: readonly string[], most: number): string[] {
    const chosen: string[] = [];
    for (let count = this.#random.below(most + 1); count > 0; count--) {
      const word = this.word(words);
      chosen.push(word);
      const argument = this.#argumentOf(word.toUpperCase());
      if (argument !== null && !this.#random.oneIn(15)) chosen.push(argument);
    }
    if (this.#random.oneIn(25)) chosen.push("NONSENSE");
    return chosen;
  }

  /** A time far in the future or past, so that it cannot pass during a slow run. */
  moment(unit: "seconds" | "milliseconds", origin: "now" | "epoch"): string {
    if (this.#random.oneIn(5)) return this.#random.pick([...NOT_INTEGERS, "0", "-1", "-1000000"]);
    if (this.#random.oneIn(8)) {
      return this.#random.pick([
        "9223372036854775807",
        "9223372036854775808",
        "9223372036854775",
        "9223372036854776",
        "-9223372036854775808",
        "-9223372036854776",
      ]);
    }
    const seconds = origin === "now" ? this.#nextSpan() : 4_102_444_800 + this.#random.below(3);
    if (origin === "epoch" && this.#random.oneIn(5)) return "1";
    return unit === "seconds"
      ? String(seconds)
      : `${seconds}${this.#random.pick(["000", "123", "499", "500"])}`;
  }

  /**
   * A TTL in seconds. Any two differ by at least ten, so that their order does not depend on when the servers read
   * their clocks.
   */
  #nextSpan(): number {
    this.#spans++;
    return 1000 + 10 * ((this.#spans * 7919) % 100_003);
  }

  #integerOf(name: string): string {
    if (name === "small") return String(this.#random.below(41) - 20);
    return this.#random.pick(name === "integer" ? INTEGERS : NOT_INTEGERS);
  }

  #madeUpFloat(): string {
    const digits = (count: number): string =>
      Array.from({ length: count }, () => this.#random.below(10)).join("");
    const sign = this.#random.pick(["", "-", "+"]);
    const exponent = this.#random.oneIn(3) ? `e${this.#random.below(60) - 30}` : "";
    return `${sign}${digits(this.#random.below(22))}.${digits(1 + this.#random.below(25))}${exponent}`;
  }

  #argumentOf(option: string): string | null {
    switch (option) {
      case "EX":
        return this.moment("seconds", "now");
      case "PX":
        return this.moment("milliseconds", "now");
      case "EXAT":
        return this.moment("seconds", "epoch");
      case "PXAT":
        return this.moment("milliseconds", "epoch");
      case "MINMATCHLEN":
        return this.integer();
      case "DB":
        return this.#random.pick(["0", "0", "1", "-1", "x", "99999999999"]);
      default:
        return null;
    }
  }
}

/** Generates one request. Each command family lists its generators in its own file. */
export type Maker = (words: RequestWords) => string[];
