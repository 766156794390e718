/** The storage operations needed to bring all files under the current node key. node-disk.ts implements them. */
import type { AtRestKeys, ColdFile } from "@ferrite/storage";
import type { AtRestStatus, FileCount } from "./at-rest-view.ts";

/** A file that holds users' data. */
export interface DiskFile {
  readonly path: string;
  readonly sizeBytes: number;
  readonly encrypted: boolean;
  /** The node keys that wrap the file's data key. There are two during a rewrap. */
  readonly nodeKeyIds: readonly number[];
}

export interface DiskFiles {
  /** Files that are started after this call use the newest key. */
  useKeys(keys: AtRestKeys): void;
  /** Resolves once the log has started a new segment. */
  roll(): Promise<void>;
  /** Lists all files except those of cold values, including those being written. Throws file system errors. */
  list(): readonly DiskFile[];
  /** Lists the files of cold values, which are too many for a blocking scan. Rejects with file system errors. */
  listCold(): Promise<readonly ColdFile[]>;
  /** Whether a write that began before the last `useKeys` is still in progress. Its file may not be listed yet. */
  hasEarlierWork(): boolean;
  /** Rewraps the data keys of encrypted files without changing their contents. Rejects with the first failure. */
  rewrap(files: readonly DiskFile[], keys: AtRestKeys): Promise<void>;
  /**
   * Starts replacing plaintext files by taking a snapshot and then deleting the older log segments and snapshots.
   * It does not wait for completion; the caller repeats it until no plaintext file remains.
   */
  renew(plain: readonly DiskFile[]): void;
  /** Replaces a file of cold values with a copy under the current key, unless it has been removed. A failure starts its repair. */
  encryptCold(file: ColdFile): Promise<void>;
}

/** Whether a file opens with the current node key, and with no other. */
export function isCurrent(file: DiskFile, currentKeyId: number): boolean {
  return file.encrypted && file.nodeKeyIds.length === 1 && file.nodeKeyIds[0] === currentKeyId;
}

export function countFiles(
  files: readonly DiskFile[],
  currentKeyId: number,
): Pick<AtRestStatus, "encrypted" | "outdated" | "plain"> {
  const count = (matches: (file: DiskFile) => boolean): FileCount => {
    const found = files.filter(matches);
    return { files: found.length, bytes: found.reduce((sum, file) => sum + file.sizeBytes, 0) };
  };
  return {
    encrypted: count((file) => isCurrent(file, currentKeyId)),
    outdated: count((file) => file.encrypted && !isCurrent(file, currentKeyId)),
    plain: count((file) => !file.encrypted),
  };
}
