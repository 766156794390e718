/**
 * This node's ACL file. ACL SAVE writes it, ACL LOAD reads it, and a new cluster takes its initial users from it.
 * The file is only a copy: the replicated state is the source of truth for a running cluster.
 */
import { join } from "node:path";
import { messageOf } from "../../platform/os/coded-error.ts";
import {
  ACL_FILE_BYTES_MAX,
  formatAclFile,
  formatUserLine,
  parseAclFile,
  prepareRules,
  type AclFileError,
  type AclFileUser,
  type CommandCatalogue,
  type PasswordWork,
  type UserTable,
} from "@ferrite/acl";
import { decodeText, replaceFile, TextFileError } from "../../platform/files/index.ts";
import { AccessError } from "./errors.ts";
import type { FileSealing } from "./file-sealing.ts";
import { HashingUnavailable } from "../authentication/password-hasher.ts";
import { readTrustedFile } from "./trusted-file.ts";

/** A hint for encoding errors. Redis writes binary patterns unescaped, so its files may not be valid UTF-8. */
const ESCAPES = String.raw` (bytes that are meant are written in double quotes: "~\xff*")`;
/** The maximum number of invalid lines that an error reply lists. */
const ERRORS_REPORTED_MAX = 5;

export interface AclFileParts {
  /** The absolute path of `aclfile`, or of acl.conf in the data directory. */
  readonly path: string;
  readonly catalogue: CommandCatalogue;
  readonly users: () => UserTable;
  /** Hashes the `#` rules in files that Redis wrote. */
  readonly passwords: PasswordWork;
  readonly nowMs: () => number;
  readonly sealing: FileSealing;
  /** The Ferrite version, for the file header. */
  readonly version: string;
  /** Called when ACL SAVE has written the file or ACL LOAD has read it, so that the next start does not apply it again. */
  readonly onUsed?: (users: readonly AclFileUser[]) => void;
}

export type AclFileView = Pick<AclFile, "save" | "read">;

type LoadedLines =
  | { readonly ok: true; readonly lines: readonly string[] }
  | { readonly ok: false; readonly errorText: string };

export class AclFile {
  readonly path: string;
  readonly #parts: AclFileParts;
  /** The most recent save. Saves run in sequence, so that an older one cannot overwrite newer users. */
  #saved: Promise<unknown> = Promise.resolve();

  constructor(parts: AclFileParts) {
    this.path = parts.path;
    this.#parts = parts;
  }

  /** Writes all users, atomically. Resolves to an error text or null; never rejects. */
  save(): Promise<string | null> {
    const turn = this.#saved.then(() => this.#write());
    this.#saved = turn;
    return turn;
  }

  /**
   * Resolves to the file's lines with all passwords hashed, or to an error that names the invalid lines. Never rejects.
   * @param refusalOf returns the error reply if valid lines must not be loaded, or null
   */
  async read(
    refusalOf: (lines: readonly string[]) => string | null = () => null,
  ): Promise<LoadedLines> {
    try {
      const users = await this.parse();
      if (users === null) {
        const text = `There is no ACL file to load: ${this.path} does not exist; ACL SAVE makes it`;
        return { ok: false, errorText: wireError(text) };
      }
      const lines = await this.hashed(users);
      const errorText = refusalOf(lines);
      if (errorText !== null) return { ok: false, errorText };
      this.#parts.onUsed?.(users);
      return { ok: true, lines };
    } catch (error) {
      return { ok: false, errorText: wireError(`${messageOf(error)}. The users were not changed`) };
    }
  }

  /**
   * Validates every line and returns the users as written, or null if the file does not exist.
   * @throws AccessError ACL_FILE_REFUSED, naming the file, the lines and the fix
   */
  async parse(): Promise<readonly AclFileUser[] | null> {
    const { sealing } = this.#parts;
    const stored = await readTrustedFile(this.path, ACL_FILE_BYTES_MAX + sealing.headerBytes);
    if (stored === null) return null;
    const parsed = parseAclFile(this.#plain(this.#opened(stored)), this.#parts.catalogue);
    if (!parsed.ok) throw new AccessError("ACL_FILE_REFUSED", this.#describe(parsed.errors));
    return parsed.users;
  }

  /**
   * Returns lines that are safe to replicate. Redis password digests are hashed, and each one costs as much as a login.
   * @throws AccessError ACL_FILE_REFUSED if hashing fails
   */
  async hashed(users: readonly AclFileUser[]): Promise<readonly string[]> {
    const lines: string[] = [];
    for (const { lineNumber, name, rules, needsHashing } of users) {
      const prepared = needsHashing ? await this.#prepare(rules) : ({ ok: true, rules } as const);
      if (!prepared.ok) {
        const message = prepared.errorText.replace(/^ERR /, "");
        throw new AccessError("ACL_FILE_REFUSED", this.#describe([{ lineNumber, message }]));
      }
      lines.push(formatUserLine(name, prepared.rules));
    }
    return lines;
  }

  #opened(stored: Uint8Array): Uint8Array {
    try {
      return this.#parts.sealing.open(this.path, stored);
    } catch (error) {
      if (error instanceof AccessError) throw error;
      const text = `${this.path} cannot be read: ${messageOf(error)}`;
      throw new AccessError("ACL_FILE_REFUSED", text, { cause: error });
    }
  }

  /** Normalizes the text to UTF-8 with line feeds, the only form that the parser accepts. */
  #plain(contents: Uint8Array): Uint8Array {
    try {
      return Buffer.from(decodeText(contents, this.path));
    } catch (error) {
      if (!(error instanceof TextFileError)) throw error;
      const escape = error.code === "encoding" ? ESCAPES : "";
      throw new AccessError("ACL_FILE_REFUSED", error.message + escape, { cause: error });
    }
  }

  async #prepare(rules: readonly string[]): ReturnType<typeof prepareRules> {
    try {
      return await prepareRules(rules, undefined, this.#parts.passwords);
    } catch (error) {
      if (error instanceof HashingUnavailable) return { ok: false, errorText: error.message };
      throw error;
    }
  }

  async #write(): Promise<string | null> {
    const { users, nowMs, version, sealing } = this.#parts;
    const generatedAt = `${new Date(nowMs()).toISOString()} by Ferrite ${version}`;
    try {
      const contents = formatAclFile(users().all(), { generatedAt });
      await replaceFile(this.path, sealing.seal(contents));
      const parsed = parseAclFile(contents, this.#parts.catalogue);
      if (parsed.ok) this.#parts.onUsed?.(parsed.users);
      return null;
    } catch (error) {
      return wireError(messageOf(error));
    }
  }

  /** Uses the compiler format `/data/acl.conf:3: ...`, so that editors can jump to the line. */
  #describe(errors: readonly AclFileError[]): string {
    const reported = errors.slice(0, ERRORS_REPORTED_MAX).map(({ lineNumber, message: bytes }) => {
      const message = Buffer.from(bytes, "latin1").toString("utf8");
      return lineNumber === 0
        ? `${this.path}: ${message}`
        : `${this.path}:${lineNumber}: ${message}`;
    });
    const rest = errors.length - reported.length;
    return [...reported, ...(rest > 0 ? [`and ${rest} more`] : [])].join("; ");
  }
}

/** Replies are byte strings (one character per byte), so file and user names must be encoded as UTF-8 first. */
function wireError(text: string): string {
  return `ERR ${Buffer.from(text).toString("latin1")}`;
}

export function aclFilePath(config: {
  readonly aclFile: string | null;
  readonly dataDir: string;
}): string {
  return config.aclFile ?? join(config.dataDir, "acl.conf");
}
