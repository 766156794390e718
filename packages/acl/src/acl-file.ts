/**
 * Parses and writes the ACL file: one `user <name> <rules...>` per line, as Redis 7 writes it. It also accepts blank lines, comments (#), repeated
 * spaces and quotes. The result is all users or the errors, never a part of the file. The caller handles the text encoding.
 */
import { CatalogueIndex, type CommandCatalogue } from "./catalogue.ts";
import { AclError, printableRule, PLAINTEXT_IN_FILE, refuse } from "./errors.ts";
import { DEFAULT_ACL_LIMITS, type AclLimits } from "./limits.ts";
import { mergeSelectorArguments, hasSpaceOrNul, splitFileWords, quoteWord } from "./tokens.ts";
import {
  DEFAULT_USER_NAME,
  UserDefinition,
  applyRules,
  RefusedRule,
  type DefinitionOptions,
} from "./user-definition.ts";
import type { User } from "./compiled-user.ts";

/** One user of a valid file. */
export interface AclFileUser {
  /** Starts at 1. */
  readonly lineNumber: number;
  readonly name: string;
  /** Each selector is one rule. If `needsHashing` is set, pass the rules through `prepareRules` before `formatUserLine`. */
  readonly rules: readonly string[];
  /** Whether the rules contain Redis-style SHA-256 hashes (`#` and 64 digits), which are too weak to store. */
  readonly needsHashing: boolean;
}

export interface AclFileError {
  /** Starts at 1. It is 0 for an error about the whole file. */
  readonly lineNumber: number;
  /** One sentence without secrets. */
  readonly message: string;
}

export type ParsedAclFile =
  | { readonly ok: true; readonly users: readonly AclFileUser[] }
  | { readonly ok: false; readonly errors: readonly AclFileError[] };

/** Twice the limit for all users, to allow for comments and escapes. */
export const ACL_FILE_BYTES_MAX: number = 2 * DEFAULT_ACL_LIMITS.tableBytesMax;
/** Four times the limit for one user, because every byte could be an escape. */
export const ACL_LINE_BYTES_MAX: number = 4 * DEFAULT_ACL_LIMITS.userBytesMax;
/** The most errors that are reported for one file. */
const ACL_FILE_ERRORS_MAX = 100;

/** The UTF-8 bytes of a no-break space, which looks like a separator but is part of a word. */
const NO_BREAK_SPACE = "\xc2\xa0";
const NO_BREAK_HINT = "; the line has a no-break space, as web pages and word processors put it";
const FAST_HASH = /^#[0-9a-f]{64}$/;

/** Parses and validates a file that defines all users, without hashing any password. */
export function parseAclFile(
  bytes: Uint8Array,
  catalogue: CommandCatalogue,
  limits: Partial<AclLimits> = {},
): ParsedAclFile {
  const parsed = parseAclUsers(bytes, catalogue, limits);
  if (!parsed.ok || parsed.users.some(({ name }) => name === DEFAULT_USER_NAME)) return parsed;
  // Redis would restore its default user, which allows every client. Require an explicit choice instead.
  return wholeFileError(
    "there is no line for the default user: add 'user default off' to lock it, or 'user " +
      "default on nopass ~* &* +@all' to allow all clients",
  );
}

/** Like `parseAclFile`, for a file that need not define the default user. */
export function parseAclUsers(
  bytes: Uint8Array,
  catalogue: CommandCatalogue,
  limits: Partial<AclLimits> = {},
): ParsedAclFile {
  if (bytes.length > ACL_FILE_BYTES_MAX) {
    return wholeFileError(`the file is larger than ${ACL_FILE_BYTES_MAX} bytes`);
  }
  const options: DefinitionOptions = {
    index: CatalogueIndex.of(catalogue),
    limits: { ...DEFAULT_ACL_LIMITS, ...limits },
    passwordForms: "file",
    isVerbatim: false,
  };
  const { usersMax } = options.limits;
  const users = new Map<string, AclFileUser>();
  const errors: AclFileError[] = [];
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
  for (const [position, rawLine] of text.split("\n").entries()) {
    const line = trimmed(rawLine);
    if (line === "" || line.startsWith("#") || errors.length >= ACL_FILE_ERRORS_MAX) continue;
    try {
      const user = readUser(line, position + 1, options);
      const first = users.getOrInsert(user.name, user);
      if (first !== user) throw refuse(`this user is defined in line ${first.lineNumber} already`);
      if (users.size > usersMax) throw refuse(`there are at most ${usersMax} users`);
    } catch (error) {
      if (!(error instanceof AclError)) throw error;
      const rule = error instanceof RefusedRule ? `'${printableRule(error.rule)}': ` : "";
      const hint = line.includes(NO_BREAK_SPACE) ? NO_BREAK_HINT : "";
      errors.push({ lineNumber: position + 1, message: rule + error.message + hint });
    }
  }
  if (errors.length > 0) return { ok: false, errors };
  return { ok: true, users: [...users.values()] };
}

function readUser(line: string, lineNumber: number, options: DefinitionOptions): AclFileUser {
  const { limits } = options;
  if (line.length > ACL_LINE_BYTES_MAX) {
    throw refuse(`the line is longer than ${ACL_LINE_BYTES_MAX} bytes`);
  }
  const words = splitFileWords(line);
  if (words === undefined) throw refuse("the quotes are not balanced");
  const [keyword, name, ...rules] = words;
  if (keyword !== "user" || name === undefined) {
    throw refuse("the line does not begin with 'user <name>'");
  }
  if (hasSpaceOrNul(name)) throw refuse("a user's name holds no spaces and no null characters");
  if (name.length > limits.nameBytesMax) {
    throw refuse(`a user's name has at most ${limits.nameBytesMax} bytes`);
  }
  const merged = mergeSelectorArguments(rules);
  if (!merged.ok) throw refuse("a selector's parenthesis is not closed");
  const needsHashing = merged.rules.some((rule) => FAST_HASH.test(rule));
  // Report a plaintext password before any other error, and without quoting the rule.
  if (merged.rules.some((rule) => /^[<>]/.test(rule))) throw refuse(PLAINTEXT_IN_FILE);
  const definition = new UserDefinition(name, options);
  applyRules(definition, merged.rules);
  if (definition.line().length > limits.userBytesMax) {
    throw refuse(`the rules of a user have at most ${limits.userBytesMax} bytes`);
  }
  return { lineNumber, name, rules: merged.rules, needsHashing };
}

/** Trims in linear time. A regular expression for trailing spaces would take quadratic time. */
function trimmed(line: string): string {
  let start = 0;
  let end = line.length;
  while (end > start && isSpace(line.charCodeAt(end - 1))) end--;
  while (start < end && isSpace(line.charCodeAt(start))) start++;
  return line.slice(start, end);
}

/** C's isspace, on bytes. `String.trim` could remove the last byte of a UTF-8 character. */
function isSpace(code: number): boolean {
  return code === 0x20 || (code >= 0x09 && code <= 0x0d);
}

function wholeFileError(message: string): ParsedAclFile {
  return { ok: false, errors: [{ lineNumber: 0, message }] };
}

/**
 * Writes the file in a Redis-like format that `parseAclFile` reads back to the same users: a header, then the users in the order of their names.
 * @param options.generatedAt the time, as the header shows it
 */
export function formatAclFile(
  users: readonly User[],
  options: { readonly generatedAt: string },
): Buffer {
  const lines = users
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
    .map((user) => fileLine(user.describe()));
  const generatedAt = options.generatedAt.replaceAll(/[\r\n]/g, " ");
  const header = [
    "# Ferrite ACL configuration",
    `# Generated by ACL SAVE at ${generatedAt}`,
    "# Passwords are hashes: plaintext is refused. The cluster's own users overrule this file.",
    "",
  ];
  return Buffer.from(`${[...header, ...lines].join("\n")}\n`, "latin1");
}

function fileLine(line: string): string {
  const [keyword, name, ...words] = line.split(" ");
  const merged = mergeSelectorArguments(words);
  if (!merged.ok) throw new Error("invariant: a user's line has an open selector");
  return [keyword, name, ...merged.rules].map(fileWord).join(" ");
}

/** Quotes a word only if it would not otherwise survive parsing or a text editor. */
function fileWord(word: string): string {
  const isSelector = word.startsWith("(");
  const holdsQuotes = isSelector ? /["']/.test(word) : /^["']/.test(word);
  // eslint-disable-next-line no-control-regex -- control characters are what is looked for
  const isPrintable = !/[\0-\x1f\x7f]/.test(word) && isUtf8(word);
  return word === "" || holdsQuotes || !isPrintable ? quoteWord(word) : word;
}

function isUtf8(word: string): boolean {
  const bytes = Buffer.from(word, "latin1");
  return Buffer.from(bytes.toString("utf8"), "utf8").equals(bytes);
}
