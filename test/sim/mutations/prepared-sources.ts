/**
 * Resolving the simulator's modules and stripping their types takes longer than catching most mutations. One process does it and
 * caches the result in a file for the others.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { registerHooks, stripTypeScriptTypes } from "node:module";
import { deserialize, serialize } from "node:v8";

interface Prepared {
  /** Resolved URLs, by importing module and specifier. */
  readonly urls: Map<string, string>;
  /** Type-stripped source, by URL. */
  readonly sources: Map<string, string>;
}

/** Call before importing any simulator module. */
export async function prepareSources(file: string): Promise<void> {
  const prepared: Prepared = { urls: new Map(), sources: new Map() };
  loadThrough(prepared);
  await import("./runs.ts");
  writeFileSync(file, serialize(prepared));
}

/** Call before `loadMutation`, because the hook that is registered last runs first. */
export function usePreparedSources(file: string): void {
  loadThrough(deserialize(readFileSync(file)) as Prepared);
}

/** Serves modules from the cache, and adds missing ones to it. */
function loadThrough({ urls, sources }: Prepared): void {
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const name = `${context.parentURL} ${specifier}`;
      const url = urls.get(name);
      if (url !== undefined) return { url, shortCircuit: true };
      const resolved = nextResolve(specifier, context);
      if (resolved.url.endsWith(".ts")) urls.set(name, resolved.url);
      return resolved;
    },
    load(url, context, nextLoad) {
      if (!url.endsWith(".ts")) return nextLoad(url, context);
      const source = sources.get(url) ?? stripTypeScriptTypes(readFileSync(new URL(url), "utf8"));
      sources.set(url, source);
      return { format: "module", source, shortCircuit: true };
    },
  });
}
