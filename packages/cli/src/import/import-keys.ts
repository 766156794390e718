/** Goes through an RDB file and sorts its keys: to be written, or left out by name. */
import type { RdbKey, RdbReader } from "../rdb/rdb-reader.ts";
import type { ImportReport } from "./import-report.ts";
import { DATABASES } from "./limits.ts";

export interface KeySink {
  write(key: RdbKey): Promise<void>;
}

/** Resolves with the code of each library of functions. @throws RdbError, and what `sink` throws */
export async function importKeys(
  reader: RdbReader,
  report: ImportReport,
  sink: KeySink,
): Promise<readonly Buffer[]> {
  // The clock of this machine: a key that ends within its error is told as the one or the other.
  const nowMs = Date.now();
  for (let key = await reader.next(); key !== null; key = await reader.next()) {
    if (key.expireAtMs !== null && key.expireAtMs <= nowMs) report.leaveOut("expired", key.name);
    else if (key.database >= DATABASES) report.leaveOut("database", key.name, String(key.database));
    else if (key.value !== null || key.encoded !== null) await sink.write(key);
    else if (key.kind === "string") report.leaveOut("tooLong", key.name);
    else report.leaveOut("type", key.name, key.kind);
  }
  report.leftOutSearchIndexes = reader.searchIndexes;
  return reader.libraries;
}
