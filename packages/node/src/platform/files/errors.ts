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

export const IS_DIRECTORY: TextFileProblem = {
  code: "notAFile",
  reason: "cannot be read: it is a directory",
  fix: "name a file in it",
};
export const IS_NO_FILE: TextFileProblem = {
  code: "notAFile",
  reason: "cannot be read: it is not a regular file",
  fix: "name one",
};

/** Translates a system error into a reason and a fix. */
export function systemProblem(
  path: string,
  { code, message }: NodeJS.ErrnoException,
): TextFileProblem {
  switch (code) {
    case "ENOENT":
      return {
        code: "missing",
        reason: "cannot be read: it does not exist",
        fix: elsewhere(path),
      };
    case "ENOTDIR":
      return {
        code: "notAFile",
        reason: "cannot be read: a part of its path is not a directory",
        fix: "correct the path",
      };
    case "EACCES":
    case "EPERM":
      return {
        code: "unreadable",
        reason: `cannot be read: permission denied (${code})`,
        fix: "change its owner or its permissions, or those of the directories above it",
      };
    case "ELOOP":
    case "EMLINK":
      return {
        code: "notAFile",
        reason: "cannot be read: it is a symbolic link",
        fix: "put the file itself there",
      };
    case "EISDIR":
      return IS_DIRECTORY;
    case "ENXIO":
      return IS_NO_FILE;
    default:
      return { code: "unreadable", reason: `cannot be read: ${message}`, fix: "check the disk" };
  }
}

/** Suggests the `.txt` file, because Notepad adds that extension and Windows hides it. */
function elsewhere(path: string): string {
  return existsSync(`${path}.txt`)
    ? `${path}.txt is there: rename it, or name that one`
    : "correct the path, or make the file";
}
