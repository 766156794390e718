/** A recovery (`ferrite recover`) that was broken off between the old files and the new ones. */
import type { FileSystem } from "@ferrite/storage";
import { StartError } from "../errors.ts";

/** Where the new node is made, before it takes the place of the old one. */
export function recoveredDirectory(dataDirectory: string): string {
  return `${dataDirectory}/recovered`;
}

export function isHalfRecovered(fileSystem: FileSystem, dataDirectory: string): boolean {
  return fileSystem.exists(`${recoveredDirectory(dataDirectory)}/identity.json`);
}

/** @throws StartError MISSING_FILE: old and new files are there, and belong to different clusters */
export function refuseHalfRecovered(fileSystem: FileSystem, dataDirectory: string): void {
  if (!isHalfRecovered(fileSystem, dataDirectory)) return;
  throw new StartError(
    "MISSING_FILE",
    `A recovery of ${dataDirectory} was interrupted. Run \`ferrite recover --from-survivor\` ` +
      "again to resume it",
  );
}
