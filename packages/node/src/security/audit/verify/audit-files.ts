/** Finds the files of an audit log in the order of their records, and reads their lines. */
import { readdir, stat } from "node:fs/promises";
import { basename, join } from "node:path";
import { AuditError } from "../errors.ts";
import { auditFiles } from "../files/file-names.ts";
import { readChainFields } from "../record.ts";
import { createReadStream } from "node:fs";
import { LINE_BYTES_MAX } from "../limits.ts";

export interface SourceLine {
  readonly file: string;
  /** From 1. */
  readonly number: number;
  /** The line without its newline. Null if it is longer than any record, in which case the rest of the file is skipped. */
  readonly bytes: Buffer | null;
  /** False for bytes after the file's last newline. */
  readonly isComplete: boolean;
}

const NEWLINE = 0x0a;

/** @throws the system's error when a file cannot be read */
export async function* linesOf(path: string): AsyncGenerator<SourceLine> {
  let rest: Buffer = Buffer.alloc(0);
  let number = 0;
  for await (const chunk of createReadStream(path, { highWaterMark: 256 * 1024 })) {
    const bytes = Buffer.concat([rest, chunk as Buffer]);
    let start = 0;
    for (let end = bytes.indexOf(NEWLINE); end >= 0; end = bytes.indexOf(NEWLINE, start)) {
      number++;
      yield { file: path, number, bytes: bytes.subarray(start, end), isComplete: true };
      start = end + 1;
    }
    rest = bytes.subarray(start);
    if (rest.length > LINE_BYTES_MAX) {
      yield { file: path, number: number + 1, bytes: null, isComplete: true };
      return;
    }
  }
  if (rest.length > 0) yield { file: path, number: number + 1, bytes: rest, isComplete: false };
}

/**
 * A directory stands for all audit files in it. Files are sorted by the sequence number in their names.
 * @throws AuditError notATrail
 */
export async function findAuditFiles(paths: readonly string[]): Promise<string[]> {
  const found: string[] = [];
  for (const path of paths) found.push(...(await filesAt(path)));
  const bySequence = new Map(
    auditFiles(found.map((path) => basename(path))).map((file) => [file.name, file.firstSequence]),
  );
  const place = (path: string): number => bySequence.get(basename(path)) ?? -1;
  return found.toSorted((left, right) => place(left) - place(right));
}

async function filesAt(path: string): Promise<string[]> {
  const stats = await stat(path).catch((cause: NodeJS.ErrnoException) => {
    const reason = cause.code === "ENOENT" ? "there is no such file or directory" : cause.message;
    throw new AuditError("notATrail", `${path}: ${reason}`, { cause });
  });
  if (!stats.isDirectory()) return [path];
  const names = auditFiles(await readdir(path)).map((file) => join(path, file.name));
  if (names.length === 0) {
    throw new AuditError("notATrail", `${path}: there are no audit files (audit-*.jsonl) in it`);
  }
  return names;
}

/** Returns the node ID in the log's first record, or null if there is none. */
export async function nodeOfAuditLog(files: readonly string[]): Promise<string | null> {
  for (const file of files) {
    for await (const { bytes } of linesOf(file)) {
      const fields = bytes === null ? null : readChainFields(bytes);
      if (fields !== null) return fields.nodeId;
    }
  }
  return null;
}
