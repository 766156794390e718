/**
 * V8's compiled form of the program, kept from one start to the next: to parse it anew is a fifth of a start.
 *
 * It is code that runs, so it lies only where the program's own files do, in a folder that came with them; never among temporary files,
 * where Node.js would put it. Without that folder, or the right to write there, a start takes as long as the first.
 */
import { existsSync } from "node:fs";
import module from "node:module";
import { join } from "node:path";

const FOLDER = "compiled";

/** For what is imported from now on. Node.js checks it against the sources and its own version. */
export function useCompiledCode(programFolder: string): void {
  const folder = join(programFolder, FOLDER);
  if (existsSync(folder)) module.enableCompileCache(folder);
}

/** Writes what was not there yet. Node.js does so as a process exits, which a node may never do. */
export function keepCompiledCode(): void {
  module.flushCompileCache();
}
