/**
 * Patches source text as this process loads it, and leaves the files unchanged. This works because the simulator runs
 * the sources directly (condition `@ferrite/source`), and Node strips the types from a load hook's "module-typescript"
 * result.
 */
import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Mutation } from "./mutation.ts";
import { PatchError, patchSource, patchesByFile } from "./patch-source.ts";

const root = new URL("../../../", import.meta.url);

export interface LoadedMutation {
  /** Throws `PatchError` if a file to be patched was never loaded. */
  checkLoaded(): void;
}

/** Call before the first import of the packages. A patch that does not apply throws `PatchError` at the import. */
export function loadMutation(mutation: Mutation): LoadedMutation {
  const waiting = new Map(
    [...patchesByFile(mutation)].map(([file, patches]) => [new URL(file, root).href, patches]),
  );
  const loaded = new Set<string>();
  registerHooks({
    load(url, context, nextLoad) {
      const patches = waiting.get(url);
      if (patches === undefined) return nextLoad(url, context);
      loaded.add(url);
      const source = patchSource(readFileSync(fileURLToPath(url), "utf8"), patches);
      return { format: "module-typescript", source, shortCircuit: true };
    },
  });
  return {
    checkLoaded: () => {
      for (const url of waiting.keys()) {
        if (!loaded.has(url))
          throw new PatchError(`${url} was never loaded, so nothing was mutated`);
      }
    },
  };
}

/** Reads the unmodified source of a repository file. */
export function sourceOf(file: string): string {
  return readFileSync(
    fileURLToPath(new URL(file, pathToFileURL(`${fileURLToPath(root)}/`))),
    "utf8",
  );
}
