/** What the operating system says of a file that can not be read, in words. */
import { existsSync } from "node:fs";
import type { TextFileProblem } from "./errors.ts";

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

/** Why the system did not let a file be read, and what to do about it. */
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
