/** Writes the contents of one file of cold values, slice by slice. */
import type { ColdSegment } from "../../keyspace/cold/cold-segments.ts";
import type { FileEnvelope } from "../encryption/file-envelope.ts";
import type { CallbackFile } from "../files/callback-file-system.ts";
import {
  coldFileBytes,
  encodeColdHeader,
  sealColdBlocks,
  type ColdOwner,
} from "../formats/cold-file-format.ts";
import { snapshotSyncBytes } from "../snapshots/file-snapshot-sink.ts";
import type { OnRead } from "./cold-reader.ts";

/** The most that one step encrypts and writes. It is a multiple of the block size, and divides `snapshotSyncBytes`. */
export const coldSliceBytes: number = 256 * 1024;

export type Done = (error: Error | null) => void;

/** Supplies the bytes of a segment from `start` to `end`. It is called for consecutive slices. */
export type Slices = (start: number, end: number, done: OnRead) => void;

export interface ColdContents {
  readonly owner: ColdOwner;
  readonly segment: ColdSegment;
  readonly envelope: FileEnvelope | null;
  readonly slices: Slices;
}

/** Writes, syncs and closes the file. It is closed after an error too. */
export function writeColdFile(file: CallbackFile, contents: ColdContents, done: Done): void {
  const { owner, segment, envelope, slices } = contents;
  const finish: Done = (error) => file.close((closeError) => done(error ?? closeError));
  const writeFrom = (start: number): void => {
    if (start === segment.sizeBytes) return finish(null);
    const end = Math.min(start + coldSliceBytes, segment.sizeBytes);
    const next: Done = (error) => (error === null ? writeFrom(end) : finish(error));
    slices(start, end, (sliceError, plain) => {
      if (sliceError !== null) return finish(sliceError);
      const stored = envelope === null ? plain : sealColdBlocks(envelope.key, start, plain);
      file.write(stored, coldFileBytes(start, envelope !== null), (error) => {
        const isSyncDue = end === segment.sizeBytes || end % snapshotSyncBytes === 0;
        if (error === null && isSyncDue) file.sync(next);
        else next(error);
      });
    });
  };
  file.write(encodeColdHeader(owner, segment, envelope), 0, (error) =>
    error === null ? writeFrom(0) : finish(error),
  );
}
