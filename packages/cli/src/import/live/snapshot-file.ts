/** Buffers the source's snapshot in a temporary file, because it may be larger than memory. */
import { randomBytes } from "node:crypto";
import { open, unlink, type FileHandle } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CliError } from "../../errors.ts";
import { ProgressLine } from "../../terminal/progress-line.ts";
import type { World } from "../../world.ts";
import type { RdbFile } from "../rdb-file.ts";
import type { ReplicaLink } from "./replica-link.ts";

const PIECE_BYTES = 256 * 1024;

/**
 * Runs `work` with the snapshot from `link`. The file is unlinked at once, so it is private and disappears however the
 * process ends.
 */
export async function withSnapshot<T>(
  world: World,
  link: ReplicaLink,
  name: string,
  work: (file: RdbFile) => Promise<T>,
): Promise<T> {
  const path = join(tmpdir(), `ferrite-import-${randomBytes(8).toString("hex")}`);
  let handle: FileHandle | null = null;
  try {
    handle = await open(path, "wx+", 0o600);
    await unlink(path);
    const sizeBytes = await receive(world, link, handle);
    const file = handle;
    return await work({
      name,
      sizeBytes,
      isKept: true,
      open: () => file.createReadStream({ start: 0, autoClose: false, highWaterMark: PIECE_BYTES }),
    });
  } catch (error) {
    throw toCliError(error);
  } finally {
    await handle?.close();
  }
}

async function receive(world: World, link: ReplicaLink, handle: FileHandle): Promise<number> {
  const line = new ProgressLine(world.screens.notices);
  let sizeBytes = 0;
  try {
    await link.receiveSnapshot(handle, (count) => {
      sizeBytes = count;
      line.show(() => ({ doneBytes: count, totalBytes: null, note: "received" }));
    });
    return sizeBytes;
  } finally {
    line.clear();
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
