/**
 * Watches files for changes, including changes of any symbolic link on the way to them. Kubernetes, for example, swaps
 * `..data` instead of the file.
 *
 *   /etc/certs/tls.crt -> ..data/tls.crt,  ..data -> ..2026_01_01
 *   watched: tls.crt and ..data in /etc/certs, tls.crt in /etc/certs/..2026_01_01
 */
import { lstatSync, readlinkSync, watch, type FSWatcher } from "node:fs";
import { dirname, join, parse, resolve, sep, basename } from "node:path";

export const LINKS_MAX = 32;

export type WatchedNames = Set<string> | "all";

/** The names to watch in each directory. A path that ends in a separator watches every file in that directory. */
export function watchPoints(paths: readonly string[]): ReadonlyMap<string, WatchedNames> {
  const points = new Map<string, WatchedNames>();
  for (const path of paths) {
    const end = follow(resolve(path), points);
    if (path.endsWith(sep) && end !== null) points.set(end, "all");
  }
  return points;
}

/** Adds the watch points along a path. Returns its final target, or null if there is none. */
function follow(path: string, points: Map<string, WatchedNames>): string | null {
  let place = parse(path).root;
  let rest = partsOf(path);
  let links = 0;
  while (rest.length > 0) {
    const [name, ...others] = rest;
    const entry = join(place, name);
    const target = linkTarget(entry);
    if (target === undefined || target !== null || others.length === 0) add(points, place, name);
    if (target === undefined) return null;
    if (target === null) {
      place = entry;
      rest = others;
    } else {
      if (++links > LINKS_MAX) return null;
      const aim = resolve(dirname(entry), target);
      place = parse(aim).root;
      rest = [...partsOf(aim), ...others];
    }
  }
  return place;
}

function partsOf(path: string): readonly string[] {
  return path
    .slice(parse(path).root.length)
    .split(sep)
    .filter((part) => part !== "");
}

/** Returns null if the path is not a link, and undefined if it is missing or inaccessible. */
function linkTarget(path: string): string | null | undefined {
  try {
    return lstatSync(path).isSymbolicLink() ? readlinkSync(path) : null;
  } catch {
    return undefined;
  }
}

function add(points: Map<string, WatchedNames>, directory: string, name: string): void {
  const names = points.get(directory);
  if (names === undefined) points.set(directory, new Set([name]));
  else if (names !== "all") names.add(name);
}

/**
 * Calls `onChange` when a file may have been written, renamed or relinked, until the returned function is called. A
 * directory that cannot be watched (it is missing, or the system is out of watches) is reported to `onUnwatched`, so
 * callers must also poll.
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
        // An event with the directory's own name means that it was removed.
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
