/**
 * Finds the keys to which uncommitted entries in the local log add elements, so that a blocked client can claim without waiting for the
 * commit. This is safe because the claim follows the entry in the log, and finds nothing if the entry is discarded.
 */
import { EntryKind, type Entry } from "@ferrite/raft";
import { nameIn } from "../../../engine/commands/arguments/database.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { BatchKind, BatchReader } from "../../../engine/state-machine/batch.ts";
import {
  commandStart,
  databaseOfRecord,
  readCommandRecord,
} from "../../../engine/state-machine/command-record.ts";

/** Other writes, such as transactions, scripts and LMOVE, are noticed only when they are applied. */
const GIVING: ReadonlySet<string> = new Set(["lpush", "rpush", "zadd", "zincrby", "xadd"]);
/** Parsing a longer record costs more time than it saves. */
const RECORD_BYTES_MAX = 4096;

export class ComingKeys {
  readonly #reader: BatchReader = new BatchReader();
  readonly #argv: Argv = new Argv();

  /** Calls `found` with each key name (`nameIn`). Skips batches from `ownKey`, which serve this node's clients without a claim. */
  visit(entries: readonly Entry[], ownKey: string, found: (key: string) => void): void {
    const reader = this.#reader;
    for (const { kind, data } of entries) {
      if (kind !== EntryKind.Normal || !reader.open(data)) continue;
      if (reader.kind !== BatchKind.Commands || reader.originKey === ownKey) continue;
      while (reader.next()) this.#look(found);
    }
  }

  #look(found: (key: string) => void): void {
    const { buffer, recordStart, recordEnd } = this.#reader;
    const argv = this.#argv;
    if (recordEnd - recordStart > RECORD_BYTES_MAX) return;
    const start = commandStart(buffer, recordStart, recordEnd);
    if (!readCommandRecord(buffer, start, recordEnd, argv) || argv.count < 2) return;
    if (!GIVING.has(argv.latin1(0).toLowerCase())) return;
    found(nameIn(databaseOfRecord(buffer, recordStart, recordEnd), argv.latin1(1)));
  }
}
