/** The interface to a backup location: a folder or an S3 prefix. */

/** Files of an unfinished backup of this age are certainly no longer being written. */
export const ABANDONED_MS: number = 7 * 86_400_000;

export interface StoredFile {
  /** Without the folder or prefix. */
  readonly name: string;
  readonly sizeBytes: number;
}

export type ReadBack = (stored: AsyncIterable<Buffer>) => Promise<void>;

export interface BackupStore {
  /** Whether a file has its name while it is read back, and keeps it after a failure. S3 cannot rename objects. */
  readonly showsUnverified: boolean;
  /** The full path or URL of the file, as a user would type it. */
  pathOf(name: string): string;
  list(): Promise<readonly StoredFile[]>;
  /**
   * The file appears only when it is complete. Returns its size. S3 chooses its part size from `expectedBytes`.
   * A piece must not change after it is yielded. `readBack` gets the stored bytes, and its failure is that of the write.
   */
  write(
    name: string,
    pieces: AsyncIterable<Buffer>,
    expectedBytes?: number,
    readBack?: ReadBack,
  ): Promise<number>;
  read(name: string): AsyncIterable<Buffer>;
  remove(name: string): Promise<void>;
  /** Its files are not in this store's `list`. The first write creates it. */
  subfolder(name: string): BackupStore;
}
