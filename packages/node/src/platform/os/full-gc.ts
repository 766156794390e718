import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

type Collect = (options?: object) => void;

const SHRINKING = { type: "major", execution: "sync", flavor: "last-resort" };
let collect: Collect | null = null;

/**
 * Collects the whole heap before it returns, which takes some tens of milliseconds. With `shrinks`, V8 also compacts the heap and
 * returns its free pages to the system, which takes several times as long.
 */
export function collectGarbage({ shrinks = false }: { readonly shrinks?: boolean } = {}): void {
  if (collect === null) {
    // V8 offers the function only to contexts that are created after this flag is set.
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as Collect;
  }
  if (shrinks) collect(SHRINKING);
  else collect();
}
