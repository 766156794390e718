/** Reading the small files that others put there for us: keys and tokens. They may be links (Kubernetes makes them so). */
import { decodeText, readFileBytes, TextFileError } from "../../platform/files/index.ts";
import { AtRestError } from "./errors.ts";

const OTHERS_READ = 0o077;

export interface SmallFile {
  readonly bytes: Buffer;
  /** Others than its owner may read (or write) it. */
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

/** The text of a small file, whose bytes are wiped. @throws AtRestError `KEY_UNREADABLE` */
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
