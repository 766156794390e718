/** Why a file that a person saved is not taken. Nothing of what stands in it is ever part of this. */
import { existsSync } from "node:fs";

/** Stable names of what can be wrong with a text file. */
export type TextFileErrorCode =
  | "missing"
  /** It is there and the system does not let it be read. */
  | "unreadable"
  /** A directory, a device, a pipe where none is taken. */
  | "notAFile"
  | "tooLarge"
  /** Text in an encoding that is not read. */
  | "encoding"
  /** A program's file: an archive, a document, a key store. */
  | "notText"
  /** Nothing stands in it, or nothing but blanks. */
  | "empty"
  /** One line is wanted. */
  | "severalLines"
  /** A secret that holds what was most likely not meant to be part of it. */
  | "doubtful";

export interface TextFileProblem {
  readonly code: TextFileErrorCode;
  /** What goes behind the name of the file: "is not UTF-8 in line 3". */
  readonly reason: string;
  /** What to do, as a command: "save it as UTF-8". */
  readonly fix: string;
  /** From 1; null when it is about the file as a whole. */
  readonly line?: number | null;
}

export class TextFileError extends Error {
  readonly code: TextFileErrorCode;
  /** As the caller speaks of it: a path, or a setting and its path. */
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

/**
 * What the operating system says of a file that can not be read, in words.
 * Why the system did not let a file be read, and what to do about it.
 */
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

/** Windows hides the endings of files, and Notepad adds one. */
function elsewhere(path: string): string {
  return existsSync(`${path}.txt`)
    ? `${path}.txt is there: rename it, or name that one`
    : "correct the path, or make the file";
}
