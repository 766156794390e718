/**
 * Enables V8's compile cache, because parsing the program takes a fifth of a start.
 *
 * The cache is executable code, so it is kept only in a folder that ships with the program, and never in the temporary
 * directory that Node.js would choose. If that folder is missing or not writable, every start compiles the program
 * again.
 */
import { existsSync } from "node:fs";
import module from "node:module";
import { join } from "node:path";

const FOLDER = "compiled";
const NODE_SUBFOLDER = "node";

/**
 * Applies to later imports. Node.js validates the cache against the sources and its own version. Nodes run without the
 * startup snapshot and would reject the code of the other commands, so they have their own subfolder.
 */
export function useCompiledCode(programFolder: string, isNode: boolean): void {
  const folder = join(programFolder, FOLDER);
  if (existsSync(folder)) module.enableCompileCache(isNode ? join(folder, NODE_SUBFOLDER) : folder);
}

/** Writes new cache entries now. Node.js would do so on exit, which a node may never reach. */
export function keepCompiledCode(): void {
  module.flushCompileCache();
}
