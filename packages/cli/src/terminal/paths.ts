/** Describes paths and file system errors in messages. */
import { isAbsolute, relative } from "node:path";

export function pathProblem(error: unknown): string | null {
  const { code, path } = error as NodeJS.ErrnoException;
  if (path === undefined) return null;
  switch (code) {
    case "EACCES":
    case "EPERM":
      return `this user has no permission to access ${path}`;
    case "EROFS":
      return `${path} is on a read-only file system`;
    case "ENOSPC":
    case "EDQUOT":
      return `there is no space left on the disk of ${path}`;
    case "ENOTDIR":
    case "EEXIST":
      return `${path} cannot be used: part of the path is a file, not a folder`;
    default:
      return null;
  }
}

/** Makes a path relative if it is inside the working directory. */
export function shortPath(workingDirectory: string, path: string): string {
  const short = relative(workingDirectory, path);
  if (short === "") return ".";
  return short.startsWith("..") || isAbsolute(short) ? path : short;
}
