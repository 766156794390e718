/** Opens an RDB file on disk or on standard input. One pass over it either validates it or writes its keys. */
import { CliError, badArgument } from "../errors.ts";
import { ByteSource, RdbError } from "../rdb/byte-source.ts";
import { RdbReader, type RdbKey } from "../rdb/rdb-reader.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import type { World } from "../world.ts";
import type { Cluster } from "./cluster-topology.ts";
import { counted, ImportReport } from "./import-report.ts";
import type { OnConflict } from "./key-request.ts";
import { PIECE_BYTES, VALUE_BYTES_MAX, DATABASES, type DatabaseKey } from "./keys.ts";
import { KeyWriter } from "./key-writer.ts";
import { writeLibraries } from "./libraries.ts";
import { ImportChannel, type Target } from "./import-channel.ts";
import type { Selection } from "./selection.ts";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { systemProblem } from "@ferrite/node/text-files";
import { STANDARD_INPUT } from "../connection/password-file.ts";

export interface RdbFile {
  /** The name in messages. */
  readonly name: string;
  /** Null if the size is not known in advance. */
  readonly sizeBytes: number | null;
  /** Whether the file can be read more than once, unlike a pipe. */
  readonly isKept: boolean;
  /** Reads from the beginning. @throws CliError during iteration */
  open(): AsyncIterable<Uint8Array>;
}

/** @throws CliError badArgument for a missing or unreadable file */
export async function findRdbFile(world: World, path: string): Promise<RdbFile> {
  if (path === STANDARD_INPUT) {
    if (world.input.isTerminal) {
      throw badArgument("- means standard input, but nothing is piped to it");
    }
    return {
      name: "standard input",
      sizeBytes: null,
      isKept: false,
      open: () => world.input.pieces(),
    };
  }
  const facts = await stat(path).catch((error: unknown) => {
    throw unreadable(path, error);
  });
  const isKept = facts.isFile();
  return {
    name: path,
    sizeBytes: isKept ? facts.size : null,
    isKept,
    open: () => readPieces(path),
  };
}

async function* readPieces(path: string): AsyncGenerator<Uint8Array> {
  try {
    yield* createReadStream(path, { highWaterMark: PIECE_BYTES });
  } catch (error) {
    throw unreadable(path, error);
  }
}

function unreadable(path: string, error: unknown): CliError {
  const { reason, fix } = systemProblem(path, error as NodeJS.ErrnoException);
  return badArgument(`${path} ${reason}; ${fix}`, { cause: error });
}

/** What every kind of import needs. */
export interface ImportJob {
  readonly world: World;
  /** Null only in a dry run without a cluster. */
  readonly cluster: Cluster | null;
  readonly selection: Selection;
  readonly onConflict: OnConflict;
  readonly report: ImportReport;
}

export interface CopyHooks {
  /** Is set if writes follow the snapshot. Its keys then overwrite others, and expired ones are imported, because a write may renew them. */
  readonly onKey?: (key: DatabaseKey) => void;
  /** Receives the auxiliary fields of the file. */
  readonly onFacts?: (facts: ReadonlyMap<string, string>) => void;
  /** Reads what follows the snapshot in the file, after its keys are written. */
  readonly readRest?: (source: ByteSource) => Promise<void>;
}

/** The job for a first pass, whose counts are not reported. */
export function withoutReport<J extends ImportJob>(job: J): J {
  return { ...job, report: new ImportReport(0) };
}

/** Without a target, it only validates the file. @throws CliError, which says how many keys were written before it */
export async function copyFile(
  job: ImportJob,
  file: RdbFile,
  target: Target | null,
  { onKey, onFacts, readRest }: CopyHooks = {},
): Promise<void> {
  const { world, cluster, selection, report } = job;
  const isWriting = target instanceof ImportChannel;
  const writer = target && new KeyWriter(target, report, onKey ? "replace" : job.onConflict);
  const source = new ByteSource(file.open());
  const reader = new RdbReader(source, VALUE_BYTES_MAX);
  // Expiry is decided by the local clock, so a key that expires within the clock skew may count either way.
  const nowMs = onKey ? 0 : Date.now();
  let count = 0;
  using line = new ProgressLine(world.screens.notices);
  try {
    for await (const batch of reader.keys()) {
      const keys = selection.pick(batch).filter((key) => isImported(key, reader, report, nowMs));
      count += keys.length;
      const note = `${count} keys ${isWriting ? "written" : "checked"}`;
      line.show(() => ({ doneBytes: source.offset, totalBytes: file.sizeBytes, note }));
      for (const { database, name } of keys) {
        cluster?.topology.requireDatabase(database);
        onKey?.({ database, name: name.toString("latin1") });
      }
      await writer?.write(keys);
    }
    line.clear();
    if (selection.databaseOf(0) !== null) report.leftOutSearchIndexes = reader.searchIndexes;
    onFacts?.(reader.facts);
    await writer?.finish();
    if (target !== null) await writeLibraries(target, reader.libraries, job);
    await readRest?.(source);
  } catch (error) {
    await writer?.settle();
    const problem = damaged(file, error);
    if (!isWriting || !(problem instanceof CliError)) throw problem;
    const written = `${counted(report.written)} ${report.written === 1 ? "was" : "were"} written`;
    const { code, message, cause } = problem;
    throw new CliError(code, `${message}; ${written} before the error`, { cause });
  }
}

/** Reports a key that is left out. */
function isImported(key: RdbKey, reader: RdbReader, report: ImportReport, nowMs: number): boolean {
  if (key.expireAtMs !== null && key.expireAtMs <= nowMs) report.leaveOut("expired", key.name);
  else if (reader.isImporting(key.name)) report.leaveOut("importing", key.name);
  else if (key.database >= DATABASES) report.leaveOut("database", key.name, String(key.database));
  else if (key.value !== null || key.encoded !== null) return true;
  else if (key.kind === "string") report.leaveOut("tooLong", key.name);
  else report.leaveOut("type", key.name, key.kind);
  return false;
}

/** Converts an `RdbError` to a `CliError` that names the file and the position. It returns other errors unchanged. */
export function damaged({ name }: RdbFile, error: unknown): unknown {
  if (!(error instanceof RdbError)) return error;
  return new CliError("damaged", `${name}, byte ${error.offset}: ${error.message}`, {
    cause: error,
  });
}
