/** Reads externally provided key and token files. They may be symbolic links, as in Kubernetes. */
import { decodeText, readFileBytes, TextFileError } from "../../platform/files/index.ts";
import { AtRestError } from "./errors.ts";

const OTHERS_READ = 0o077;

export interface SmallFile {
  readonly bytes: Buffer;
  /** Whether the file's mode grants any access to its group or to others. */
  readonly isOpenToOthers: boolean;
}

/** @throws AtRestError `KEY_UNREADABLE`, naming the file by `name`: the setting and the path */
export async function readSmallFile(
  name: string,
  path: string,
  bytesMax: number,
): Promise<SmallFile> {
  try {
    const { bytes, mode } = await readFileBytes(path, { bytesMax, name });
    if (bytes.length > 0) return { bytes, isOpenToOthers: (mode & OTHERS_READ) !== 0 };
  } catch (error) {
    throw unreadable(error);
  }
  throw new AtRestError("KEY_UNREADABLE", `${name} cannot be read: it is empty`);
}

/** Decodes the text and zeroes `bytes`. @throws AtRestError `KEY_UNREADABLE` */
export function smallText(bytes: Buffer, name: string): string {
  try {
    return decodeText(bytes, name);
  } catch (error) {
    throw unreadable(error);
  } finally {
    bytes.fill(0);
  }
}

function unreadable(error: unknown): unknown {
  if (!(error instanceof TextFileError)) return error;
  return new AtRestError("KEY_UNREADABLE", error.message, { cause: error });
}
