/** Character classes of the C locale. Bytes above 127 belong to none. */
export const LETTER = 1;
export const DIGIT = 2;
const LOWER = 4;
const UPPER = 8;
export const SPACE = 16;
export const CONTROL = 32;
const PUNCTUATION = 64;
const HEXADECIMAL = 128;

/** The class bits of each byte. */
export const classesOf: Uint8Array = Uint8Array.from({ length: 256 }, (_, byte) => classify(byte));

function classify(byte: number): number {
  if (byte > 127) return 0;
  const character = String.fromCharCode(byte);
  let classes = 0;
  if (/[a-z]/.test(character)) classes |= LETTER | LOWER;
  if (/[A-Z]/.test(character)) classes |= LETTER | UPPER;
  if (/\d/.test(character)) classes |= DIGIT;
  if (/[\da-fA-F]/.test(character)) classes |= HEXADECIMAL;
  if (/[ \t\n\v\f\r]/.test(character)) classes |= SPACE;
  if (byte < 32 || byte === 127) classes |= CONTROL;
  if (/[!-~]/.test(character) && !/[\da-zA-Z]/.test(character)) classes |= PUNCTUATION;
  return classes;
}

/** The code of a character, or 0 after the end, as in C. Reading past the end would make V8 use slower code. */
export function codeAt(text: string, at: number): number {
  return at < text.length ? text.charCodeAt(at) : 0;
}

export function isDigit(code: number): boolean {
  return code >= 48 && code <= 57;
}

/** The text as C sees it. */
export function untilZero(text: string): string {
  return text.slice(0, ZERO.find(text, 0));
}

/** A regular expression scans faster than a loop, but takes as long to start as the loop takes for this many characters. */
const LOOPED_CHARACTERS = 16;

/** Searches byte strings for any of a set of characters. */
export class CharacterFinder {
  readonly #pattern: RegExp;
  readonly #isWanted: Uint8Array;

  /** `pattern` matches one character. */
  constructor(pattern: RegExp) {
    this.#pattern = new RegExp(pattern, "g");
    this.#isWanted = Uint8Array.from({ length: 256 }, (_, byte) =>
      Number(pattern.test(String.fromCharCode(byte))),
    );
  }

  isIn(text: string): boolean {
    return this.find(text, 0) < text.length;
  }

  /** The position of the first such character at or after `from`, or the length of the text. */
  find(text: string, from: number): number {
    const end = Math.min(from + LOOPED_CHARACTERS, text.length);
    for (let at = from; at < end; at++) if (this.#isWanted[text.charCodeAt(at)] !== 0) return at;
    if (end === text.length) return end;
    this.#pattern.lastIndex = end;
    return this.#pattern.test(text) ? this.#pattern.lastIndex - 1 : text.length;
  }
}

const ZERO = new CharacterFinder(/\0/);

/** Character classes by lower-case letter. `%z`, the zero byte, is handled separately. */
const CLASSES: Readonly<Record<string, number>> = {
  a: LETTER,
  c: CONTROL,
  d: DIGIT,
  l: LOWER,
  p: PUNCTUATION,
  s: SPACE,
  u: UPPER,
  w: LETTER | DIGIT,
  x: HEXADECIMAL,
};

/** The same by character code, for both cases. */
export const CLASSES_BY_CODE = Uint8Array.from(
  { length: 256 },
  (_, code) => CLASSES[String.fromCharCode(code).toLowerCase()] ?? 0,
);

const CASE_BIT = 32;
const SMALL_Z = 122;

/** An upper-case letter negates its class. Any other character matches itself. */
export function isInClass(code: number, letter: number): boolean {
  const isSmall = (letter & CASE_BIT) !== 0;
  const classes = CLASSES_BY_CODE[letter];
  if (classes > 0) return ((classesOf[code] & classes) !== 0) === isSmall;
  return (letter | CASE_BIT) === SMALL_Z ? (code === 0) === isSmall : letter === code;
}
