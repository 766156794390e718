/** This checkout's `ferrite`, with one error text changed at every feature level. */
import { registerHooks } from "node:module";
import { ferriteProgram } from "../../../e2e/harness/ferrite-program.ts";

export const ORIGINAL_TEXT = "ERR hash value is not an integer";
export const PLANTED_TEXT = "ERR hash value is not a whole number";

if (import.meta.main) {
  const program = await ferriteProgram();
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (loaded.format !== "module") return loaded;
      const source = Buffer.from(loaded.source as Uint8Array).toString();
      return { ...loaded, source: source.replaceAll(ORIGINAL_TEXT, PLANTED_TEXT) };
    },
  });
  await import(program);
}
