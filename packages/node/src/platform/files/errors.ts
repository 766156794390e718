/** Why a file that a person saved is not taken. Nothing of what stands in it is ever part of this. */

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
