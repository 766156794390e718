/**
 * A marker in the data directory of a node whose state has diverged from the majority. Its log and votes are still valid, but its
 * snapshots and its memory must not be used again.
 */
import { writeFileDurably, type FileSystem } from "@ferrite/storage";

function markPath(dataDirectory: string): string {
  return `${dataDirectory}/state-distrusted`;
}

export function distrustState(fileSystem: FileSystem, dataDirectory: string, why: string): void {
  writeFileDurably(fileSystem, markPath(dataDirectory), Buffer.from(`${why}\n`));
}

export function isStateDistrusted(fileSystem: FileSystem, dataDirectory: string): boolean {
  return fileSystem.exists(markPath(dataDirectory));
}

/** Call this only after the diverged state has been durably quarantined. */
export function endDistrust(fileSystem: FileSystem, dataDirectory: string): void {
  fileSystem.remove(markPath(dataDirectory));
  fileSystem.syncDirectory(dataDirectory);
}
