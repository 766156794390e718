/** Creates directories durably. If a crash lost a directory's entry, it would also lose every synced file inside. */
import { closeSync, constants, fsyncSync, mkdirSync, openSync } from "node:fs";
import { dirname, resolve } from "node:path";

const directoryMode = 0o700;

/** Creates the directory and its parents with mode 0700. An existing one is left unchanged. Throws system errors. */
export function makeDirectoryDurably(directory: string): void {
  const first = mkdirSync(directory, { recursive: true, mode: directoryMode });
  for (const holder of holdersOfNew(directory, first)) {
    syncDirectoryNames(holder);
  }
}

/**
 * The directories that gained an entry when `directory` was created recursively, deepest first. `first` is the result of mkdir: the
 * first directory that it created, or undefined if it created none.
 */
export function holdersOfNew(directory: string, first: string | undefined): string[] {
  const holders: string[] = [];
  if (first !== undefined) {
    const highest = dirname(resolve(first));
    for (let holder = dirname(resolve(directory)); holder !== highest; holder = dirname(holder)) {
      holders.push(holder);
    }
    holders.push(highest);
  }
  return holders;
}

/** Makes creations, renames and removals in a directory durable. */
export function syncDirectoryNames(directory: string): void {
  const descriptor = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
