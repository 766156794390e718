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
const NODE_SUBFOLDER = "node";

/**
 * For what is imported from now on. Node.js checks it against the sources and its own version. Nodes run without the startup snapshot
 * and would reject the code of the other commands, so they have their own subfolder.
 */
export function useCompiledCode(programFolder: string, isNode: boolean): void {
  const folder = join(programFolder, FOLDER);
  if (existsSync(folder)) module.enableCompileCache(isNode ? join(folder, NODE_SUBFOLDER) : folder);
}

/** Writes what was not there yet. Node.js does so as a process exits, which a node may never do. */
export function keepCompiledCode(): void {
  module.flushCompileCache();
}
