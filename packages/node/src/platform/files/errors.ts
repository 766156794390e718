/** Errors for user-written files. They never quote the file's contents. */
import { existsSync } from "node:fs";

/** These codes are stable. */
export type TextFileErrorCode =
  | "missing"
  /** The file exists, but the system refuses to read it. */
  | "unreadable"
  /** A directory, a device, or a pipe where none is accepted. */
  | "notAFile"
  | "tooLarge"
  /** Text in an unsupported encoding. */
  | "encoding"
  /** A binary file, such as an archive, a document or a key store. */
  | "notText"
  /** Empty or only whitespace. */
  | "empty"
  /** Only one line is allowed. */
  | "severalLines"
  /** A secret contains characters that are probably unintended. */
  | "doubtful";

export interface TextFileProblem {
  readonly code: TextFileErrorCode;
  /** Follows the file name in the message: "is not UTF-8 in line 3". */
  readonly reason: string;
  /** An instruction such as "save it as UTF-8". */
  readonly fix: string;
  /** Counted from 1; null if the problem concerns the whole file. */
  readonly line?: number | null;
}

export class TextFileError extends Error {
  readonly code: TextFileErrorCode;
  /** The caller's name for the file: a path, or a setting and its path. */
  readonly file: string;
  readonly reason: string;
  readonly fix: string;
  readonly line: number | null;

  constructor(file: string, problem: TextFileProblem, options?: ErrorOptions) {
    super(`${file} ${problem.reason}; ${problem.fix}`, options);
    this.name = "TextFileError";
    this.code = problem.code;
    this.file = file;
    this.reason = problem.reason;
    this.fix = problem.fix;
    this.line = problem.line ?? null;
  }
}

export function cannotRead(code: TextFileErrorCode, cause: string, fix: string): TextFileProblem {
  return { code, reason: `cannot be read: ${cause}`, fix };
}

export const IS_DIRECTORY = cannotRead("notAFile", "it is a directory", "name a file in it");
export const IS_NO_FILE = cannotRead("notAFile", "it is not a regular file", "name one");

/** Translates a system error into a reason and a fix. */
export function systemProblem(
  path: string,
  { code, message }: NodeJS.ErrnoException,
): TextFileProblem {
  if (code === "ENOENT") return cannotRead("missing", "it does not exist", elsewhere(path));
  if (code === "ENOTDIR")
    return cannotRead("notAFile", "a part of its path is not a directory", "correct the path");
  if (code === "EACCES" || code === "EPERM") {
    const fix = "change its owner or its permissions, or those of the directories above it";
    return cannotRead("unreadable", `permission denied (${code})`, fix);
  }
  if (code === "ELOOP" || code === "EMLINK")
    return cannotRead("notAFile", "it is a symbolic link", "put the file itself there");
  if (code === "EISDIR") return IS_DIRECTORY;
  return code === "ENXIO" ? IS_NO_FILE : cannotRead("unreadable", message, "check the disk");
}

/** Suggests the `.txt` file, because Notepad adds that extension and Windows hides it. */
function elsewhere(path: string): string {
  return existsSync(`${path}.txt`)
    ? `${path}.txt is there: rename it, or name that one`
    : "correct the path, or make the file";
}
