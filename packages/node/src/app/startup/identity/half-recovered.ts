/** Detects a `ferrite recover` that was interrupted while it swapped the old and new files. */
import type { FileSystem } from "@ferrite/storage";
import { StartError } from "../errors.ts";

/** Holds the new files until they replace the old ones. */
export function recoveredDirectory(dataDirectory: string): string {
  return `${dataDirectory}/recovered`;
}

export function isHalfRecovered(fileSystem: FileSystem, dataDirectory: string): boolean {
  return fileSystem.exists(`${recoveredDirectory(dataDirectory)}/identity.json`);
}

/** @throws StartError MISSING_FILE, because the directory may mix files of two clusters */
export function refuseHalfRecovered(fileSystem: FileSystem, dataDirectory: string): void {
  if (!isHalfRecovered(fileSystem, dataDirectory)) return;
  throw new StartError(
    "MISSING_FILE",
    `A recovery of ${dataDirectory} was interrupted. Run \`ferrite recover --from-survivor\` ` +
      "again to resume it",
  );
}
