/**
 * Which keys get something by entries that are in this node's log and not committed yet. A client of this node that is first in line
 * for one is claimed for at once, and need not wait for the commit first: the claim stands behind the entry in the log, and finds
 * nothing should that not last.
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

/** Others (a transaction, a script, LMOVE) are seen when they are applied. */
const GIVING: ReadonlySet<string> = new Set(["lpush", "rpush", "zadd", "zincrby", "xadd"]);
/** To look through a long record takes longer than it saves. */
const RECORD_BYTES_MAX = 4096;

export class ComingKeys {
  readonly #reader: BatchReader = new BatchReader();
  readonly #argv: Argv = new Argv();

  /** Tells `found` of each, by its name (`nameIn`). `ownKey`: what this node has brought is served without a claim. */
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
