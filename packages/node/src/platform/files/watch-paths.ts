/** Tells when a file may have changed, however programs save it: in place, by a rename, or by a link that is turned. */
import { watch, type FSWatcher } from "node:fs";
import { basename } from "node:path";
import { watchPoints } from "./watch-points.ts";

/**
 * Calls `onChange` when something happens in a directory on the way to one of the files, links included, until the returned
 * function is called. A directory that can not be watched (it is not there, the system's watches are used up) is told to
 * `onUnwatched`: whoever needs the file looks at it from time to time as well.
 */
export function watchPaths(
  paths: readonly string[],
  onChange: () => void,
  onUnwatched: (directory: string, error: unknown) => void,
): () => void {
  const watchers: FSWatcher[] = [];
  for (const [directory, names] of watchPoints(paths)) {
    try {
      const own = basename(directory);
      const watcher = watch(directory, { persistent: false }, (_event, name) => {
        // Its own name is that of a directory that is gone.
        if (name === null || names === "all" || names.has(name) || name === own) onChange();
      });
      watcher.on("error", (error) => {
        onUnwatched(directory, error);
        watcher.close();
      });
      watchers.push(watcher);
    } catch (error) {
      onUnwatched(directory, error);
    }
  }
  return () => {
    for (const watcher of watchers) watcher.close();
  };
}
