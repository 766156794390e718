/**
 * Buffers the source's snapshots in temporary files, because they may be larger than memory. Each file is unlinked at
 * once, so it is private and disappears however the process ends.
 */
import { randomBytes } from "node:crypto";
import { open, unlink, type FileHandle } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CliError } from "../../errors.ts";
import type { RdbFile } from "../rdb-file.ts";
import type { ReplicaLink } from "./replica-link.ts";

const PIECE_BYTES = 256 * 1024;

export class SnapshotFiles {
  /** The snapshots that have arrived completely. */
  readonly files: RdbFile[] = [];
  receivedBytes = 0;
  readonly #handles: FileHandle[] = [];

  /** @throws CliError */
  async receive(link: ReplicaLink, name: string): Promise<void> {
    const path = join(tmpdir(), `ferrite-import-${randomBytes(8).toString("hex")}`);
    try {
      const handle = await open(path, "wx+", 0o600);
      this.#handles.push(handle);
      await unlink(path);
      let sizeBytes = 0;
      await link.receiveSnapshot(handle, (count) => {
        this.receivedBytes += count - sizeBytes;
        sizeBytes = count;
      });
      const reading = { start: 0, autoClose: false, highWaterMark: PIECE_BYTES };
      this.files.push({
        name,
        sizeBytes,
        isKept: true,
        open: () => handle.createReadStream(reading),
      });
    } catch (error) {
      throw toCliError(error);
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#handles.splice(0).map((handle) => handle.close()));
  }
}

function toCliError(error: unknown): unknown {
  const { code } = error as NodeJS.ErrnoException;
  if (code !== "ENOSPC" && code !== "EDQUOT") return error;
  const fix = "set TMPDIR to a folder with as much free space as the source uses memory";
  return new CliError(
    "refused",
    `there is not enough space for the snapshot in ${tmpdir()}: ${fix}`,
    {
      cause: error,
    },
  );
}
