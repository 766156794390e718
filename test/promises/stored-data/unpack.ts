/** Unpacks a `.tar.gz` as `tar --format=ustar` writes it, with nothing but Node.js. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

/** The size of a header and of the data blocks after it: https://www.gnu.org/software/tar/manual/html_node/Standard.html */
const BLOCK_BYTES = 512;
const FIELDS = { name: [0, 100], mode: [100, 8], size: [124, 12], type: [156, 1] } as const;
const DIRECTORY = "5";

export function unpack(archive: string, directory: string): void {
  const bytes = gunzipSync(readFileSync(archive));
  let at = 0;
  // The archive ends with blocks of zeros.
  while (bytes[at] !== 0) {
    const field = (name: keyof typeof FIELDS): string => {
      const [offset, length] = FIELDS[name];
      return bytes.toString("latin1", at + offset, at + offset + length).replace(/\0.*$/s, "");
    };
    const path = join(directory, field("name"));
    const mode = Number.parseInt(field("mode"), 8);
    const sizeBytes = Number.parseInt(field("size"), 8);
    const isDirectory = field("type") === DIRECTORY;
    at += BLOCK_BYTES;
    if (isDirectory) mkdirSync(path, { recursive: true, mode });
    else writeFileSync(path, bytes.subarray(at, at + sizeBytes), { mode });
    at += Math.ceil(sizeBytes / BLOCK_BYTES) * BLOCK_BYTES;
  }
}
