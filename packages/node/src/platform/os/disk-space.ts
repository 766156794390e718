import { statfs } from "node:fs/promises";

export interface DiskSpace {
  readonly freeBytes: number;
  readonly sizeBytes: number;
  /** No inodes are left. Always false on file systems that allocate them dynamically. */
  readonly lacksFiles: boolean;
}

/** The space on the volume of `path`. Hangs while a network volume is unreachable. */
export async function diskSpace(path: string): Promise<DiskSpace> {
  const { bsize, bavail, blocks, files, ffree } = await statfs(path);
  return {
    freeBytes: bavail * bsize,
    sizeBytes: blocks * bsize,
    lacksFiles: files > 0 && ffree === 0,
  };
}
