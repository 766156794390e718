/**
 * The repair note durably records the floor, the end of the log before it was corrupted. It is written before the log is modified
 * and removed when the log reaches the floor again, so that a crash cannot make the node forget both the entries and that it
 * acknowledged them. The format is one line of JSON followed by a line with its CRC-32.
 */
import { crc32 } from "node:zlib";
import type { LogPosition } from "@ferrite/raft";
import { StorageError, isBadBlock, type Damage } from "../errors.ts";
import { readStart, ifThere, type FileSystem } from "../files/file-system.ts";
import { writeFileDurably } from "../files/durable-file.ts";

export interface RepairNote {
  /** The former end of the log, or null if no entries were lost. */
  readonly floor: LogPosition | null;
  /** Segments with lower numbers are to be quarantined (renamed, and never read again). */
  readonly firstSegment: number;
  /** The repair's number, used in the names of quarantined files. */
  readonly number: number;
  /** The corruption that was found, for operators. At most `notedDamagesMax` items. */
  readonly damages: readonly Damage[];
}

export const notedDamagesMax = 16;

const noteBytesMax = 256 * 1024;
const formatVersion = 1;

/**
 * Returns null if there certainly is no note. Returns "damaged" if it is corrupt or on a bad block, which shows only that a repair is
 * outstanding. Throws `unknownVersion` and other system errors, such as denied access.
 */
export function readRepairNote(
  fileSystem: FileSystem,
  path: string,
): RepairNote | "damaged" | null {
  try {
    return ifThere(() => parse(readStart(fileSystem, path, noteBytesMax), path));
  } catch (error) {
    if (isBadBlock(error)) return "damaged";
    throw error;
  }
}

export function writeRepairNote(fileSystem: FileSystem, path: string, note: RepairNote): void {
  const damages = note.damages.slice(0, notedDamagesMax);
  const line = JSON.stringify({ format: formatVersion, ...note, damages });
  const sum = sumOf(Buffer.from(`${line}\n`));
  writeFileDurably(fileSystem, path, Buffer.from(`${line}\n${sum}\n`));
}

function sumOf(bytes: Uint8Array): string {
  return crc32(bytes).toString(16).padStart(8, "0");
}

function parse(bytes: Uint8Array, path: string): RepairNote | "damaged" {
  const end = bytes.indexOf(0x0a) + 1;
  const sum = new TextDecoder().decode(bytes.subarray(end)).trim();
  if (end === 0 || sum !== sumOf(bytes.subarray(0, end))) {
    return "damaged";
  }
  // The checksum matches, so this release or a later one wrote the note.
  const note = JSON.parse(new TextDecoder().decode(bytes.subarray(0, end))) as RepairNote & {
    readonly format: number;
  };
  if (note.format !== formatVersion) {
    throw new StorageError(
      "unknownVersion",
      `This note about a repair has format version ${note.format}; this program reads version ${formatVersion}. Start ` +
        `the version that wrote it`,
      { place: { file: path, offsetBytes: 0 } },
    );
  }
  const { floor, firstSegment, number, damages } = note;
  return { floor, firstSegment, number, damages };
}
