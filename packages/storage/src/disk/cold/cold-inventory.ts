/** Reads the encryption status of a file of cold values without blocking. It needs no keys. */
import type { ColdSegment } from "../../keyspace/cold/cold-segments.ts";
import { encryptionOf, type AtRestFile } from "../at-rest-inventory.ts";
import { systemErrorCode } from "../errors.ts";
import type { CallbackFileSystem } from "../files/callback-file-system.ts";
import { coldFileBytes } from "../formats/cold-file-format.ts";
import { sectorBytes } from "../formats/segment-format.ts";

export interface ColdFile extends AtRestFile {
  readonly segment: ColdSegment;
}

/** Resolves with null if the file is missing. A file without a recognizable header counts as unencrypted. */
export function inspectColdFile(
  files: Pick<CallbackFileSystem, "open">,
  path: string,
  segment: ColdSegment,
): Promise<ColdFile | null> {
  return new Promise((resolve, reject) => {
    files.open(path, "read", (openError, file) => {
      if (file === null) {
        return systemErrorCode(openError) === "ENOENT" ? resolve(null) : reject(openError);
      }
      const sector = new Uint8Array(sectorBytes);
      file.read(sector, 0, (readError, count) => {
        file.close((closeError) => {
          const error = readError ?? closeError;
          if (error !== null) return reject(error);
          const found = encryptionOf(sector.subarray(0, count), path);
          const sizeBytes = coldFileBytes(segment.sizeBytes, found.encrypted);
          resolve({ path, kind: "cold", sizeBytes, segment, ...found });
        });
      });
    });
  });
}
