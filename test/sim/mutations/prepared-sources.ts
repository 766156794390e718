/**
 * To find the simulator's 1,600 modules and strip their types takes longer than most hunts. One process does it and writes down
 * what it came to; the others read that.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { registerHooks, stripTypeScriptTypes } from "node:module";
import { deserialize, serialize } from "node:v8";

interface Prepared {
  /** By who imports, and how it names the module. */
  readonly urls: Map<string, string>;
  /** JavaScript, by URL. */
  readonly sources: Map<string, string>;
}

/** Has to be called before anything of the simulator is imported. */
export async function prepareSources(file: string): Promise<void> {
  const prepared: Prepared = { urls: new Map(), sources: new Map() };
  loadThrough(prepared);
  await import("./runs.ts");
  writeFileSync(file, serialize(prepared));
}

/** Has to be called before a mutation is loaded: the later hook is asked first. */
export function usePreparedSources(file: string): void {
  loadThrough(deserialize(readFileSync(file)) as Prepared);
}

/** What is not there yet is added. */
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
