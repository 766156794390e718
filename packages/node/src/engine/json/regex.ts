/**
 * The regular expressions of the `=~` operator. A pattern becomes a nondeterministic automaton whose states advance together
 * (Thompson's construction), so a match takes at most states × characters steps and each one is charged.
 */
import { JsonError, PATH_DEPTH_MAX, REGEX_STATES_MAX, type Charge } from "./limits.ts";

/** Pairs of a first and a last code point. */
type Ranges = readonly (readonly [number, number])[];

type State =
  | { readonly kind: "set"; readonly ranges: Ranges; readonly isNegated: boolean }
  /** Continues at both offsets from this state. */
  | { readonly kind: "fork"; readonly first: number; readonly second: number }
  | { readonly kind: "^" | "$" };

const POINT_MAX = 0x10ffff;
const CLASSES: Readonly<Record<string, Ranges>> = {
  d: rangesOf("09"),
  w: rangesOf("09AZ__az"),
  s: rangesOf("\t\r  "),
};
const CONTROLS: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", f: "\f", v: "\v" };
const REPETITION = /[*+?]|\{(\d{1,9})(,\d{0,9})?\}/y;
const STATE_BYTES = 128;

export class Regex {
  /** A byte string. */
  readonly source: string;
  readonly #states: readonly State[];
  readonly #ignoresCase: boolean;

  /** @throws JsonError */
  constructor(source: string, charge: Charge) {
    charge(20 + 4 * source.length, STATE_BYTES * source.length);
    this.source = source;
    this.#ignoresCase = source.startsWith("(?i)");
    this.#states = new Compiler(decode(source.slice(this.#ignoresCase ? 4 : 0)), charge).compile();
  }

  /** Whether the pattern matches anywhere in a byte string. */
  test(subject: string, charge: Charge): boolean {
    const states = this.#states;
    charge(10 + (states.length + subject.length) / 4, 3 * subject.length);
    const text = decode(subject);
    const visitedAt = new Int32Array(states.length).fill(-1);
    let pending: number[] = [];
    for (let at = 0; ;) {
      const point = text.codePointAt(at) ?? -1;
      const other = this.#ignoresCase ? otherCaseOf(point) : point;
      const next: number[] = [];
      let steps = 1;
      for (let index: number | undefined = 0; index !== undefined; index = pending.pop()) {
        if (index === states.length) return true;
        if (visitedAt[index] === at) continue;
        visitedAt[index] = at;
        const state = states[index];
        steps += 1;
        if (state.kind === "fork") {
          pending.push(index + state.first, index + state.second);
        } else if (state.kind === "set") {
          steps += state.ranges.length / 4;
          const isIn = contains(state.ranges, point) || contains(state.ranges, other);
          if (isIn !== state.isNegated) next.push(index + 1);
        } else if (at === (state.kind === "^" ? 0 : text.length)) {
          pending.push(index + 1);
        }
      }
      charge(steps);
      if (point < 0) return false;
      pending = next;
      at += point > 0xffff ? 2 : 1;
    }
  }
}

class Compiler {
  readonly #text: string;
  readonly #charge: Charge;
  #at = 0;

  constructor(text: string, charge: Charge) {
    this.#text = text;
    this.#charge = charge;
  }

  compile(): State[] {
    const states = this.#alternatives(0);
    if (this.#at < this.#text.length) fail("a `)` closes no group");
    return states;
  }

  #alternatives(depth: number): State[] {
    if (depth > PATH_DEPTH_MAX) fail(`groups may be nested at most ${PATH_DEPTH_MAX} levels deep`);
    let states = this.#sequence(depth);
    while (this.#take("|")) {
      const other = this.#sequence(depth);
      const skip = other.length + 1;
      states = this.#append([fork(1, states.length + 2)], states, [fork(skip, skip)], other);
    }
    return states;
  }

  #sequence(depth: number): State[] {
    const states: State[] = [];
    while (this.#at < this.#text.length && !"|)".includes(this.#text[this.#at])) {
      this.#append(states, this.#repeated(this.#atom(depth)));
    }
    return states;
  }

  #repeated(atom: State[]): State[] {
    REPETITION.lastIndex = this.#at;
    const found = REPETITION.exec(this.#text);
    if (found === null) return atom;
    const [sign, from = sign === "+" ? "1" : "0", to = "*+".includes(sign) ? "," : ""] = found;
    this.#at += sign.length;
    // A lazy repetition matches the same texts.
    this.#take("?");
    const least = Number(from);
    const most = sign === "?" ? 1 : Number(to.slice(1) || from);
    if (most < least) fail("the bounds of a repetition are in the wrong order");
    const states: State[] = [];
    if (atom.length === 0) return states;
    for (let count = 0; count < most; count++) {
      this.#append(states, count < least ? [] : [fork(1, atom.length + 1)], atom);
    }
    if (to !== ",") return states;
    return this.#append(states, [fork(1, atom.length + 2)], atom, [fork(1, -atom.length)]);
  }

  #atom(depth: number): State[] {
    const character = this.#next();
    if (character === "^" || character === "$") return [{ kind: character }];
    if (character === ".") return [{ kind: "set", ranges: rangesOf("\n\n"), isNegated: true }];
    if (character === "[") return [this.#set()];
    if ("*+?{".includes(character)) fail(`\`${character}\` is not a valid repetition here`);
    if (character !== "(") {
      return [{ kind: "set", ranges: this.#rangesFor(character), isNegated: false }];
    }
    if (this.#take("?") && !this.#take(":")) {
      fail("lookaround, named groups and flags other than a leading (?i) are not supported");
    }
    const states = this.#alternatives(depth + 1);
    if (!this.#take(")")) fail("a group is not closed");
    return states;
  }

  #set(): State {
    const isNegated = this.#take("^");
    const ranges: (readonly [number, number])[] = [];
    do {
      const character = this.#next();
      if (character === "[") fail("nested and POSIX character classes are not supported");
      const first = this.#rangesFor(character);
      if (!this.#text.startsWith("-]", this.#at) && this.#take("-")) {
        const [from, to] = [pointOf(first), pointOf(this.#rangesFor(this.#next()))];
        if (!(from <= to)) fail("a range of characters is invalid");
        ranges.push([from, to]);
      } else {
        ranges.push(...first);
      }
    } while (!this.#take("]"));
    return { kind: "set", ranges, isNegated };
  }

  /** The code points that a character, or the escape sequence that it begins, matches. */
  #rangesFor(character: string): Ranges {
    let literal = character;
    if (character === "\\") {
      const name = this.#next();
      if ("dws".includes(name)) return CLASSES[name];
      if ("DWS".includes(name)) return complementOf(CLASSES[name.toLowerCase()]);
      literal = CONTROLS[name] ?? name;
      if (/[a-zA-Z\d]/.test(literal)) fail(`\\${name} is not supported`);
    }
    const point = literal.codePointAt(0)!;
    return [[point, point]];
  }

  #append(states: State[], ...parts: readonly (readonly State[])[]): State[] {
    for (const part of parts) {
      if (states.length + part.length > REGEX_STATES_MAX) {
        fail(`it exceeds the limit of ${REGEX_STATES_MAX} states`);
      }
      this.#charge(1 + part.length / 2, 16 * part.length);
      for (const state of part) states.push(state);
    }
    return states;
  }

  #next(): string {
    const point = this.#text.codePointAt(this.#at) ?? fail("it ends unexpectedly");
    this.#at += point > 0xffff ? 2 : 1;
    return String.fromCodePoint(point);
  }

  #take(character: string): boolean {
    if (this.#text[this.#at] !== character) return false;
    this.#at += 1;
    return true;
  }
}

function fail(problem: string): never {
  throw new JsonError(`invalid regular expression: ${problem}`);
}

function fork(first: number, second: number): State {
  return { kind: "fork", first, second };
}

function decode(bytes: string): string {
  return Buffer.from(bytes, "latin1").toString("utf8");
}

/** Only ASCII letters are folded, because Unicode's tables differ between versions of Node.js. */
function otherCaseOf(point: number): number {
  const lower = point | 0x20;
  return lower >= 0x61 && lower <= 0x7a ? point ^ 0x20 : point;
}

function contains(ranges: Ranges, point: number): boolean {
  return ranges.some((range) => point >= range[0] && point <= range[1]);
}

/** NaN unless the ranges hold exactly one code point. */
function pointOf(ranges: Ranges): number {
  return ranges.length === 1 && ranges[0][0] === ranges[0][1] ? ranges[0][0] : NaN;
}

function rangesOf(pairs: string): Ranges {
  return Array.from({ length: pairs.length / 2 }, (_, index) => [
    pairs.charCodeAt(2 * index),
    pairs.charCodeAt(2 * index + 1),
  ]);
}

/** The ranges must be sorted. */
function complementOf(ranges: Ranges): Ranges {
  const starts = [0, ...ranges.map(([, last]) => last + 1)];
  return starts.map((start, index) => [start, (ranges[index]?.[0] ?? POINT_MAX + 1) - 1]);
}
