/** Reads and validates the small JSON files of a data directory, and detects which parts of a node exist. */
import { writeFileDurably, type FileSystem } from "@ferrite/storage";
import type { z } from "zod";
import { decodeText, TextFileError } from "../../../platform/files/index.ts";
import { StartError } from "../errors.ts";

/** Far above the size of any valid file. */
export const JSON_FILE_BYTES_MAX: number = 1024 * 1024;

/** @throws StartError DAMAGED_FILE */
export function readJsonFile<T>(fileSystem: FileSystem, path: string, schema: z.ZodType<T>): T {
  const handle = fileSystem.open(path, "read");
  try {
    const sizeBytes = handle.sizeBytes();
    if (sizeBytes > JSON_FILE_BYTES_MAX) throw damaged(path, `it has ${sizeBytes} bytes`);
    const bytes = Buffer.alloc(sizeBytes);
    handle.read(bytes, 0);
    return parseJsonFile(path, bytes, schema);
  } finally {
    handle.close();
  }
}

/** Durable when it returns. */
export function writeJsonFile(
  fileSystem: FileSystem,
  path: string,
  value: object,
  indent = 0,
): void {
  writeFileDurably(fileSystem, path, Buffer.from(`${JSON.stringify(value, null, indent)}\n`));
}

/** Accepts other encodings, because an editor may have saved the file after an operator opened it. */
function textOf(path: string, bytes: Buffer): string {
  try {
    return decodeText(bytes, path);
  } catch (error) {
    if (error instanceof TextFileError) throw damaged(path, `it ${error.reason}`);
    throw error;
  }
}

/** @throws StartError DAMAGED_FILE */
export function parseJsonFile<T>(path: string, bytes: Buffer, schema: z.ZodType<T>): T {
  const text = textOf(path, bytes);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw damaged(path, "it is not JSON");
  }
  const checked = schema.safeParse(value);
  if (!checked.success) {
    const issue = checked.error.issues[0];
    throw damaged(
      path,
      `${issue?.path.join(".") || "its contents"}: ${issue?.message ?? "not as expected"}`,
    );
  }
  return checked.data;
}

function damaged(path: string, why: string): StartError {
  return new StartError(
    "DAMAGED_FILE",
    `${path} cannot be read: ${why}. Restore it from a copy, or move the data directory away to ` +
      "start as a new node",
  );
}

export interface StoredParts {
  readonly hasGenesis: boolean;
  /** True if any log segment exists, even an empty one. */
  readonly hasLog: boolean;
  readonly hasSnapshot: boolean;
}

/** Checks file names only. Callers use the result to detect a directory that has lost one of its parts. */
export function findStoredParts(fileSystem: FileSystem, dataDirectory: string): StoredParts {
  const holds = (directory: string, name: RegExp): boolean =>
    fileSystem.exists(directory) && fileSystem.list(directory).some((each) => name.test(each));
  return {
    hasGenesis: fileSystem.exists(`${dataDirectory}/genesis.json`),
    hasLog: holds(`${dataDirectory}/log`, /^[0-9]+\.log$/),
    hasSnapshot: holds(`${dataDirectory}/snapshots`, /^snapshot-[0-9]+-[0-9]+$/),
  };
}
