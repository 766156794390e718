/**
 * Splits text into words, with two quoting dialects.
 *
 * Inside a selector, as in Redis, a quote may start anywhere in a word, and its end must be followed by a space.
 *
 * In the ACL file, a word is quoted only if it starts with a quote, so that Redis' own files, which have no quoting, keep their
 * meaning. No rule starts with a quote, but a name may. A name is therefore quoted only by double quotes, as our ACL SAVE writes it:
 * the user 'bob' in a Redis file is not bob.
 *
 * In double quotes, \n \r \t \b \a \xHH and \ before any other byte are escapes. In single quotes, only \' is.
 */

const ESCAPES: Readonly<Record<string, string>> = {
  n: "\n",
  r: "\r",
  t: "\t",
  b: "\b",
  a: "\x07",
};

/** Words of a line of the ACL file before its rules: "user" and the name. */
const NAME_WORDS = 2;
const NAME_AT = 1;

interface Quoted {
  readonly text: string;
  /** The offset after the closing quote. */
  readonly end: number;
}

/** The words of a selector without its parentheses, or undefined when the quotes are not balanced. */
export function splitSelectorWords(text: string): string[] | undefined {
  return splitWords(text, true);
}

/** The words of a line of the ACL file, or undefined when the quotes are not balanced. */
export function splitFileWords(line: string): string[] | undefined {
  return splitWords(line, false);
}

function splitWords(text: string, quotesAnywhere: boolean): string[] | undefined {
  const words: string[] = [];
  let at = 0;
  let isInSelector = false;
  for (;;) {
    while (at < text.length && hasSpaceOrNul(text[at])) at++;
    if (at >= text.length) return words;
    let word = "";
    const start = at;
    while (at < text.length && !hasSpaceOrNul(text[at])) {
      const isName = !quotesAnywhere && words.length === NAME_AT;
      const isQuote = text[at] === '"' || (text[at] === "'" && !isName);
      if (!isQuote || (!quotesAnywhere && (at > start || isInSelector))) {
        word += text[at++];
        continue;
      }
      const quoted = readQuoted(text, at);
      if (quoted === undefined) return undefined;
      word += quoted.text;
      at = quoted.end;
      if (at < text.length && !hasSpaceOrNul(text[at])) return undefined;
    }
    words.push(word);
    // Quotes inside a selector are left for the selector's own parser. A name that starts with "(" is not a selector.
    if (text[start] === "(" && words.length > NAME_WORDS) isInSelector = true;
    if (word.endsWith(")")) isInSelector = false;
  }
}

function readQuoted(text: string, start: number): Quoted | undefined {
  const quote = text[start];
  let result = "";
  for (let at = start + 1; at < text.length; at++) {
    const character = text[at];
    if (character === quote) return { text: result, end: at + 1 };
    if (character !== "\\") {
      result += character;
    } else if (quote === "'") {
      const isEscape = text[at + 1] === "'";
      result += isEscape ? "'" : character;
      if (isEscape) at++;
    } else if (/^x[0-9a-fA-F]{2}/.test(text.slice(at + 1, at + 4))) {
      result += String.fromCharCode(Number.parseInt(text.slice(at + 2, at + 4), 16));
      at += 3;
    } else if (at + 1 < text.length) {
      result += ESCAPES[text[at + 1]] ?? text[at + 1];
      at++;
    }
  }
  return undefined;
}

/** In double quotes; everything but printable ASCII is escaped. */
export function quoteWord(word: string): string {
  return `"${word.replaceAll(/["\\]/g, "\\$&").replaceAll(/[^ -~]+/g, escapeBytes)}"`;
}

/** Writes every byte of a byte string as `\xHH`. */
export function escapeBytes(bytes: string): string {
  return Buffer.from(bytes, "latin1").toString("hex").replaceAll(/../g, "\\x$&");
}

/** Whether the text contains NUL or a character of C's isspace, which names and patterns must not. */
export function hasSpaceOrNul(text: string): boolean {
  return /[\0\t-\r ]/.test(text);
}

export type MergedRules =
  | { readonly ok: true; readonly rules: readonly string[] }
  /** `unmatched` is the argument that opens an unclosed selector. */
  | { readonly ok: false; readonly unmatched: string };

/**
 * A selector may arrive as one argument or split at its spaces. As in Redis 7, the arguments from one that starts with "(" to one that
 * ends with ")" are merged into one rule.
 */
export function mergeSelectorArguments(rules: readonly string[]): MergedRules {
  const merged: string[] = [];
  let open: string[] | null = null;
  let opener = "";
  for (const rule of rules) {
    // Redis reports the last opening argument.
    if (rule.startsWith("(") && !rule.endsWith(")")) opener = rule;
    if (open !== null) {
      open.push(rule);
      if (!rule.endsWith(")")) continue;
      merged.push(open.join(" "));
      open = null;
    } else if (rule.startsWith("(") && !rule.endsWith(")")) {
      open = [rule];
    } else {
      merged.push(rule);
    }
  }
  return open === null ? { ok: true, rules: merged } : { ok: false, unmatched: opener };
}

export function isSelectorRule(rule: string): boolean {
  return rule.startsWith("(") && rule.endsWith(")") && rule.length > 1;
}
