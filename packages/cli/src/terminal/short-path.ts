/** Shortens paths for display. */
import { isAbsolute, relative } from "node:path";

/** Makes a path relative if it is inside the working directory. */
export function shortPath(workingDirectory: string, path: string): string {
  const short = relative(workingDirectory, path);
  if (short === "") return ".";
  return short.startsWith("..") || isAbsolute(short) ? path : short;
}
