/** Opens an RDB file on disk or on standard input. One pass over it either validates it or writes its keys. */
import { CliError, badArgument } from "../errors.ts";
import { ByteSource, RdbError } from "../rdb/byte-source.ts";
import { RdbReader, type RdbKey } from "../rdb/rdb-reader.ts";
import { ProgressLine } from "../terminal/progress-line.ts";
import type { World } from "../world.ts";
import type { DatabaseSessions } from "./database-sessions.ts";
import { ImportReport } from "./import-report.ts";
import type { OnConflict } from "./key-request.ts";
import { VALUE_BYTES_MAX, DATABASES, type DatabaseKey } from "./keys.ts";
import { writeLibraries, KeyWriter } from "./key-writer.ts";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { systemProblem } from "@ferrite/node/text-files";
import { STANDARD_INPUT } from "../connection/password-file.ts";

const PIECE_BYTES = 256 * 1024;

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

interface Reading {
  readonly source: ByteSource;
  readonly options: CopyOptions;
  readonly report: ImportReport;
  readonly sink: (keys: readonly RdbKey[]) => Promise<void> | void;
  readonly verb: string;
}

export type Sessions = Pick<DatabaseSessions, "first" | "of">;

export interface CopyOptions {
  /** The sessions write nothing. */
  readonly dryRun?: boolean;
  readonly onConflict: OnConflict;
  /** The policy for function libraries, if it differs from that for keys. */
  readonly onLibraryConflict?: OnConflict;
  /** How many skipped keys are listed for each reason. */
  readonly names: number;
  /** Writes follow the snapshot and may renew its keys, so expired keys are imported too. */
  readonly keepsExpired?: boolean;
  /** Is called for each key that is imported. */
  readonly onKey?: (key: DatabaseKey) => void;
  /** Receives the auxiliary fields of the file. */
  readonly onFacts?: (facts: ReadonlyMap<string, string>) => void;
  /** Reads what follows the snapshot in the file, after its keys are written. */
  readonly readRest?: (source: ByteSource) => Promise<void>;
}

/** The options for a snapshot that is followed by writes. */
export function snapshotOptions(
  onConflict: OnConflict,
  onKey: (key: DatabaseKey) => void,
): Omit<CopyOptions, "names"> {
  return { onConflict: "replace", onLibraryConflict: onConflict, keepsExpired: true, onKey };
}

/** Reads the whole file and writes nothing. @throws CliError damaged, or refused for a database that `cluster` lacks */
export async function checkFile(
  world: World,
  file: RdbFile,
  options: CopyOptions,
  cluster?: DatabaseSessions,
  report: ImportReport = new ImportReport(options.names),
): Promise<ImportReport> {
  const source = new ByteSource(file.open());
  const count = (keys: readonly RdbKey[]): void => {
    for (const { database } of keys) cluster?.requireDatabase(database);
    report.written += keys.length;
  };
  const reading = { source, options, report, sink: count, verb: "read" };
  const libraries = await readFile(world, file, reading);
  report.libraries = libraries.length;
  await options.readRest?.(source);
  return report;
}

/** @throws CliError that says how many keys were written before it */
export async function copyFile(
  world: World,
  file: RdbFile,
  options: CopyOptions,
  cluster: Sessions,
  report: ImportReport = new ImportReport(options.names),
): Promise<ImportReport> {
  const { onConflict, onLibraryConflict = onConflict, dryRun = false } = options;
  const source = new ByteSource(file.open());
  const writers = new Map<number, KeyWriter>();
  const write = async (keys: readonly RdbKey[]): Promise<void> => {
    for (const [database, own] of Map.groupBy(keys, (key) => key.database)) {
      const writer =
        writers.get(database) ?? new KeyWriter(await cluster.of(database), report, onConflict);
      writers.set(database, writer);
      await writer.write(own);
    }
  };
  try {
    const verb = dryRun ? "checked" : "written";
    const libraries = await readFile(world, file, { source, options, report, sink: write, verb });
    for (const writer of writers.values()) await writer.finish();
    await writeLibraries(cluster.first, libraries, { report, onConflict: onLibraryConflict });
    await options.readRest?.(source);
    return report;
  } catch (error) {
    for (const writer of writers.values()) await writer.settle();
    throw dryRun ? error : withWrittenCount(error, report);
  }
}

/** Adds the number of keys that were already written to a `CliError`. */
function withWrittenCount(error: unknown, { written }: ImportReport): unknown {
  if (!(error instanceof CliError)) return error;
  const until = written === 1 ? "1 key was written" : `${written} keys were written`;
  return new CliError(error.code, `${error.message}; ${until} before the error`, {
    cause: error.cause,
  });
}

/** Resolves with the code of each function library. */
async function readFile(world: World, file: RdbFile, reading: Reading): Promise<readonly Buffer[]> {
  const { source, options, report, sink, verb } = reading;
  using line = new ProgressLine(world.screens.notices);
  let count = 0;
  try {
    // Expiry is decided by the local clock, so a key that expires within the clock skew may count either way.
    const nowMs = options.keepsExpired === true ? 0 : Date.now();
    const reader = new RdbReader(source, VALUE_BYTES_MAX);
    for await (const batch of reader.keys()) {
      const keys = batch.filter((key) => isImported(key, reader, report, nowMs));
      count += keys.length;
      line.show(() => ({
        doneBytes: source.offset,
        totalBytes: file.sizeBytes,
        note: `${count} keys ${verb}`,
      }));
      for (const { database, name } of keys)
        options.onKey?.({ database, name: name.toString("latin1") });
      await sink(keys);
    }
    report.leftOutSearchIndexes = reader.searchIndexes;
    options.onFacts?.(reader.facts);
    return reader.libraries;
  } catch (error) {
    throw damaged(file, error);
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
