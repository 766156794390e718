/** Reads what is left of a segment's file. */
import { coldBlockBytes, StorageError, type ColdSegment, type ColdStore } from "@ferrite/storage";
import { wholeOf } from "./segment-fetcher.ts";
import type { SegmentFiles } from "./segment-files.ts";

export interface Remains {
  /** As many bytes as the segment has, with zeros for the parts that could not be read. The caller may modify them. */
  readonly bytes: Buffer;
  /**
   *   none         every part was read, though its bytes may be wrong
   *   absent       there is no file
   *   corrupt      some parts are cut off or fail authentication
   *   unreadable   a read has failed for a reason that may pass
   */
  readonly holes: "none" | "absent" | "corrupt" | "unreadable";
}

/** `done` is never called before this returns. */
export function readRemains(
  store: ColdStore,
  files: SegmentFiles,
  segment: ColdSegment,
  done: (remains: Remains) => void,
): void {
  const whole = wholeOf(segment);
  const queued = files.inMemory(whole);
  store.read(whole, (wholeError, read) => {
    if (queued !== undefined) return done({ bytes: Buffer.from(queued), holes: "none" });
    if (wholeError === null) return done({ bytes: read, holes: "none" });
    const bytes = Buffer.alloc(segment.sizeBytes);
    if ((wholeError as NodeJS.ErrnoException).code === "ENOENT")
      return done({ bytes, holes: "absent" });
    let holes: Remains["holes"] = "corrupt";
    const readFrom = (offsetBytes: number): void => {
      if (offsetBytes >= bytes.length) return done({ bytes, holes });
      const lengthBytes = Math.min(coldBlockBytes, bytes.length - offsetBytes);
      store.read({ segment, offsetBytes, lengthBytes, ignoresHeader: true }, (error, block) => {
        if (error === null) bytes.set(block, offsetBytes);
        else if (!(error instanceof StorageError && error.code === "damaged")) holes = "unreadable";
        readFrom(offsetBytes + lengthBytes);
      });
    };
    readFrom(0);
  });
}
