/**
 * Quarantines corrupt files by renaming them to `<name>.damaged-<n>`, where n is the number of the repair (R42). They are never read
 * again, and never deleted while the node still needs data from its peers.
 */
import { namesIn } from "../files/directory-names.ts";
import type { FileSystem } from "../files/file-system.ts";

/** The number of newest repairs whose files are kept. Older files are removed when a repair ends. */
export const quarantinesKeptMax = 3;

const quarantined: RegExp = /\.damaged-([0-9]+)$/;

/** The number for a new repair, which is higher than any in these directories. */
export function nextQuarantine(fileSystem: FileSystem, directories: readonly string[]): number {
  return 1 + Math.max(0, ...directories.flatMap((each) => numbersIn(fileSystem, each)));
}

/** Durably quarantines files in a directory. Missing files are skipped. */
export function quarantineFiles(
  fileSystem: FileSystem,
  directory: string,
  files: { readonly names: readonly string[]; readonly number: number },
): void {
  for (const name of files.names) {
    const path = `${directory}/${name}`;
    if (fileSystem.exists(path)) {
      fileSystem.rename(path, `${path}.damaged-${files.number}`);
    }
  }
  fileSystem.syncDirectory(directory);
}

/** Removes the files of all but the newest repairs. Call it only when they are no longer needed. */
export function pruneQuarantines(fileSystem: FileSystem, directories: readonly string[]): void {
  const newest = nextQuarantine(fileSystem, directories) - 1;
  for (const directory of directories) {
    for (const name of namesIn(fileSystem, directory)) {
      const number = numberOf(name);
      if (number !== null && number <= newest - quarantinesKeptMax) {
        fileSystem.remove(`${directory}/${name}`);
      }
    }
  }
}

function numbersIn(fileSystem: FileSystem, directory: string): number[] {
  return namesIn(fileSystem, directory).flatMap((name) => numberOf(name) ?? []);
}

function numberOf(name: string): number | null {
  const match = quarantined.exec(name);
  return match === null ? null : Number(match[1]);
}
