/** Makes directories whose names a crash does not take back: with them would go all that was made durable inside. */
import { closeSync, constants, fsyncSync, mkdirSync, openSync } from "node:fs";
import { dirname, resolve } from "node:path";

const directoryMode = 0o700;

/** With its parents, mode 0700. One that is there is left as it is. Throws the system's error. */
export function makeDirectoryDurably(directory: string): void {
  const first = mkdirSync(directory, { recursive: true, mode: directoryMode });
  for (const holder of holdersOfNew(directory, first)) {
    syncDirectoryNames(holder);
  }
}

/**
 * The directories that hold a new name once `directory` was made with its parents, the lowest first. `first` is what mkdir
 * says that it made first; undefined: nothing.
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
