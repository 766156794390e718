import { statfs } from "node:fs/promises";

export interface DiskSpace {
  readonly freeBytes: number;
  readonly sizeBytes: number;
  /** There is room for no other file, however small; some file systems make room for them as they go. */
  readonly lacksFiles: boolean;
}

/** Of the volume that `path` is on. Does not answer while a network volume is gone. */
export async function diskSpace(path: string): Promise<DiskSpace> {
  const { bsize, bavail, blocks, files, ffree } = await statfs(path);
  return {
    freeBytes: bavail * bsize,
    sizeBytes: blocks * bsize,
    lacksFiles: files > 0 && ffree === 0,
  };
}
