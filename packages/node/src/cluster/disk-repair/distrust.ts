/**
 * Markers that a stopping node leaves in its data directory. One says that its state has diverged from the majority or is incomplete.
 * Its log and votes are still valid then, but its snapshots and its memory must not be used again.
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

function corruptSegmentPath(dataDirectory: string): string {
  return `${dataDirectory}/corrupt-segment`;
}

/** Tells the next process which segment of cold values it must repair before it replays the command that read it. */
export function noteCorruptSegment(
  fileSystem: FileSystem,
  dataDirectory: string,
  id: number,
): void {
  writeFileDurably(fileSystem, corruptSegmentPath(dataDirectory), Buffer.from(`${id}\n`));
}

/** Returns the noted ID, if there is one, and removes the note. A read that fails again renews it. */
export function takeCorruptSegment(fileSystem: FileSystem, dataDirectory: string): number | null {
  const path = corruptSegmentPath(dataDirectory);
  if (!fileSystem.exists(path)) return null;
  const file = fileSystem.open(path, "read");
  const text = Buffer.alloc(16);
  try {
    return Number.parseInt(text.toString("latin1", 0, file.read(text, 0)), 10) || null;
  } finally {
    file.close();
    fileSystem.remove(path);
  }
}

/** Call this only after the diverged state has been durably quarantined. */
export function endDistrust(fileSystem: FileSystem, dataDirectory: string): void {
  fileSystem.remove(markPath(dataDirectory));
  fileSystem.syncDirectory(dataDirectory);
}
