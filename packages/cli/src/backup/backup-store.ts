/** Where backups are kept: a folder, or what S3 calls a prefix. */
export interface StoredFile {
  /** Without the place. */
  readonly name: string;
  readonly sizeBytes: number;
}

export interface BackupStore {
  /** With the name: what a person types to name the file. */
  pathOf(name: string): string;
  list(): Promise<readonly StoredFile[]>;
  /** The file appears only when it is complete. Returns its size. S3 chooses its part size from `expectedBytes`. */
  write(name: string, pieces: AsyncIterable<Buffer>, expectedBytes?: number): Promise<number>;
  read(name: string): AsyncIterable<Buffer>;
  remove(name: string): Promise<void>;
}
