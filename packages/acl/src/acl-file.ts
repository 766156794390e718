/**
 * Parses the ACL file: one `user <name> <rules...>` per line, as Redis 7 writes it. It also accepts blank lines, comments (#), repeated
 * spaces and quotes. The result is all users or the errors, never a part of the file. The caller handles the text encoding.
 */
import type { CommandCatalogue } from "./catalogue.ts";
import { CatalogueIndex } from "./catalogue-index.ts";
import { AclError } from "./errors.ts";
import { DEFAULT_ACL_LIMITS, type AclLimits } from "./limits.ts";
import { printableRule, PLAINTEXT_IN_FILE } from "./rule-errors.ts";
import { mergeSelectorArguments } from "./selector-arguments.ts";
import { hasSpaceOrNul, splitFileWords } from "./tokens.ts";
import { DEFAULT_USER_NAME, UserDefinition } from "./user-definition.ts";
import { applyRules, RefusedRule } from "./user-line.ts";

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
export const ACL_FILE_ERRORS_MAX = 100;

/** The UTF-8 bytes of a no-break space, which looks like a separator but is part of a word. */
const NO_BREAK_SPACE = "\xc2\xa0";
const NO_BREAK_HINT = "; the line has a no-break space, as web pages and word processors put it";
const FAST_HASH = /^#[0-9a-f]{64}$/;

/** Parses and validates a file, without hashing any password. */
export function parseAclFile(
  bytes: Uint8Array,
  catalogue: CommandCatalogue,
  limits: Partial<AclLimits> = {},
): ParsedAclFile {
  if (bytes.length > ACL_FILE_BYTES_MAX) {
    return failure([wholeFile(`the file is larger than ${ACL_FILE_BYTES_MAX} bytes`)]);
  }
  const reader = new FileReader(catalogue, { ...DEFAULT_ACL_LIMITS, ...limits });
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
  for (const [position, line] of text.split("\n").entries()) reader.read(line, position + 1);
  return reader.finish();
}

class FileReader {
  readonly #index: CatalogueIndex;
  readonly #limits: AclLimits;
  readonly #users = new Map<string, AclFileUser>();
  readonly #errors: AclFileError[] = [];

  constructor(catalogue: CommandCatalogue, limits: AclLimits) {
    this.#index = CatalogueIndex.of(catalogue);
    this.#limits = limits;
  }

  read(rawLine: string, lineNumber: number): void {
    const line = trimmed(rawLine);
    if (line === "" || line.startsWith("#") || this.#errors.length >= ACL_FILE_ERRORS_MAX) return;
    try {
      const user = this.#readUser(line, lineNumber);
      const earlier = this.#users.get(user.name);
      if (earlier !== undefined) {
        throw wrong(`this user is defined in line ${earlier.lineNumber} already`);
      }
      this.#users.set(user.name, user);
      if (this.#users.size > this.#limits.usersMax) {
        throw wrong(`there are at most ${this.#limits.usersMax} users`);
      }
    } catch (error) {
      if (!(error instanceof AclError)) throw error;
      const rule = error instanceof RefusedRule ? `'${printableRule(error.rule)}': ` : "";
      const hint = line.includes(NO_BREAK_SPACE) ? NO_BREAK_HINT : "";
      this.#errors.push({ lineNumber, message: rule + error.message + hint });
    }
  }

  finish(): ParsedAclFile {
    if (this.#errors.length > 0) return failure(this.#errors);
    // Redis would restore its default user, which allows every client. Require an explicit choice instead.
    if (!this.#users.has(DEFAULT_USER_NAME)) {
      return failure([
        wholeFile(
          "there is no line for the default user: add 'user default off' to lock it, or 'user " +
            "default on nopass ~* &* +@all' to allow all clients",
        ),
      ]);
    }
    return { ok: true, users: [...this.#users.values()] };
  }

  #readUser(line: string, lineNumber: number): AclFileUser {
    if (line.length > ACL_LINE_BYTES_MAX) {
      throw wrong(`the line is longer than ${ACL_LINE_BYTES_MAX} bytes`);
    }
    const words = splitFileWords(line);
    if (words === undefined) throw wrong("the quotes are not balanced");
    const [keyword, name, ...rules] = words;
    if (keyword !== "user" || name === undefined) {
      throw wrong("the line does not begin with 'user <name>'");
    }
    if (hasSpaceOrNul(name)) throw wrong("a user's name holds no spaces and no null characters");
    if (name.length > this.#limits.nameBytesMax) {
      throw wrong(`a user's name has at most ${this.#limits.nameBytesMax} bytes`);
    }
    const merged = mergeSelectorArguments(rules);
    if (!merged.ok) throw wrong("a selector's parenthesis is not closed");
    const needsHashing = merged.rules.some((rule) => FAST_HASH.test(rule));
    this.#check(name, merged.rules);
    return { lineNumber, name, rules: merged.rules, needsHashing };
  }

  #check(name: string, rules: readonly string[]): void {
    // Report a plaintext password before any other error, and without quoting the rule.
    if (rules.some((rule) => /^[<>]/.test(rule))) throw wrong(PLAINTEXT_IN_FILE);
    const definition = new UserDefinition(name, {
      index: this.#index,
      limits: this.#limits,
      passwordForms: "file",
      isVerbatim: false,
    });
    applyRules(definition, rules);
    if (definition.line().length > this.#limits.userBytesMax) {
      throw wrong(`the rules of a user have at most ${this.#limits.userBytesMax} bytes`);
    }
  }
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

function wrong(message: string): AclError {
  return new AclError("INVALID_RULE", message);
}

function wholeFile(message: string): AclFileError {
  return { lineNumber: 0, message };
}

function failure(errors: readonly AclFileError[]): ParsedAclFile {
  return { ok: false, errors };
}
