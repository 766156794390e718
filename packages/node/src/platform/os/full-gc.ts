import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

let collect: (() => void) | null = null;

/** Collects the whole heap before it returns, which takes some tens of milliseconds. */
export function collectGarbage(): void {
  if (collect === null) {
    // V8 offers the function only to contexts that are created after this flag is set.
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as () => void;
  }
  collect();
}
