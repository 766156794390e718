/** A state machine whose values can be moved to segment files on disk. It counts the disk reads that `NeededValues` did not predict. */
import { EntryKind, type Entry } from "@ferrite/raft";
import type { ColdPlace, ColdValues, PageRange } from "@ferrite/storage";
import {
  CheckedValues,
  CollectedBytes,
  finish,
} from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { findText } from "../../../../storage/test/keyspace/keyspace-model.ts";
import { accessPorts } from "../../../src/app/startup/boot/access-ports.ts";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import type { CommandTable } from "../../../src/engine/commands/registry/table.ts";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import type { ApplyListener } from "../../../src/engine/state-machine/apply-listener.ts";
import {
  BatchBuilder,
  BatchKind,
  NODE_ACTOR_ID,
  stamp,
  stampMemoryCeiling,
  uuidBytes,
} from "../../../src/engine/state-machine/batch.ts";
import {
  encodeInternalWrite,
  InternalWrite,
  isInternalWrite,
} from "../../../src/engine/state-machine/internal-writes.ts";
import { NeededValues } from "../../../src/engine/state-machine/needed-values.ts";
import { encodeHeader, SnapshotReader } from "../../../src/engine/state-machine/snapshot-format.ts";
import {
  partRecord,
  SEGMENT_BYTES_MIN,
  spillRecord,
  type SpillParameters,
} from "../../../src/engine/state-machine/spills.ts";
import { StateMachine } from "../../../src/engine/state-machine/state-machine.ts";
import {
  TRANSACTION_HEADER_BYTES,
  writeTransactionHeader,
} from "../../../src/engine/state-machine/transaction-record.ts";
import { sha1 } from "../../../src/platform/os/sha1.ts";

export const TABLE: CommandTable = createCommandTable();
const ACCESS = accessPorts(TABLE);
const CONFIGURATION = { voters: ["a"], votersOutgoing: [], learners: [], learnersNext: [] };

function newMachine(coldValues: ColdValues, level = FEATURE_LEVEL_MAX): StateMachine {
  const options = { commands: TABLE, sha1, hashSeed: 1, members: [], access: ACCESS, coldValues };
  const machine = new StateMachine({ ...options, configuration: CONFIGURATION });
  machine.members.raise(level, "1.2.3");
  machine.settings.change(["maxdisk", "1000000000"]);
  return machine;
}

export function request(line: string): Buffer {
  return encodeRequest(line.split(" "));
}

export function transaction(...lines: readonly string[]): Buffer {
  return transactionOf(lines.map(request));
}

export function transactionOf(requests: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(TRANSACTION_HEADER_BYTES), ...requests]);
  const counts = {
    commands: requests.length,
    commandBytes: bytes.length - TRANSACTION_HEADER_BYTES,
  };
  const fields = { database: 0, aclRevision: 0, changes: 0, watchedKeys: 0 };
  writeTransactionHeader(bytes, { ...counts, ...fields });
  return bytes;
}

export class ColdMachine {
  machine: StateMachine;
  timeMs = 1000;
  /** The node that proposes the next entries. */
  origin = 1;
  /**
   * Counts the last entry's unpredicted disk reads, which would have blocked. They do not count if the prediction was marked as
   * incomplete.
   */
  unforeseenReads = 0;
  /** See `WriteClient.rehearsesTransaction`. */
  rehearses = false;
  /** The memory ceiling of the next entries. */
  ceilingBytes: number = Infinity;
  readonly #values: ColdValues;
  readonly #port: ColdValues = {
    sealed: (segment, bytes) => this.#values.sealed(segment, bytes),
    read: (place) => this.#read(place),
    expect: (place) => this.#values.expect?.(place) === true,
    prefetch: (places) => this.#values.prefetch?.(places),
    readOnward: () => this.#values.readOnward?.(),
    worked: (workNs) => this.#values.worked?.(workNs),
  };
  #needed: NeededValues | null = null;
  /** Segments with this ID or a higher one were created by the running entry, so a node still has them in memory. */
  #openId = 1;

  constructor(values: ColdValues = new CheckedValues(), level = FEATURE_LEVEL_MAX) {
    this.#values = values;
    this.machine = newMachine(this.#port, level);
    if (level < FEATURE_LEVEL_MAX) this.raiseLevel(level);
  }

  /** Applies one entry and returns its replies. Without `hasClient`, it runs as on the other nodes. */
  apply(records: readonly (string | Buffer)[], hasClient = true): string {
    const bytes = records.map((record) => (typeof record === "string" ? request(record) : record));
    return this.#apply(this.entry(BatchKind.Commands, bytes), hasClient);
  }

  /**
   * Moves the values of these keys, or a `range` of their pages, to disk. A compaction also rewrites all pages that are already on
   * disk.
   */
  spill(
    keys: readonly string[],
    more: Partial<SpillParameters> = {},
    database = 0,
    range: PageRange = { from: 0, to: 2 ** 40 },
  ): void {
    const hasParts = this.machine.keyspace.cold.movesPages;
    const usual = {
      segmentBytes: SEGMENT_BYTES_MIN,
      compacts: false,
      isExhausted: false,
      hasParts,
    };
    const part = more.compacts === true ? { from: 0, to: 0 } : range;
    const records = keys.map((key) =>
      hasParts ? partRecord(Buffer.from(key), part) : Buffer.from(key),
    );
    for (const id of more.compacts === true ? this.#coldPages().keys() : [])
      records.push(partRecord(Buffer.alloc(0), { from: id, to: 0 }));
    const first = spillRecord({ ...usual, ...more });
    this.#apply(this.entry(BatchKind.Spill, [first, ...records], database), false);
  }

  #coldPages(): Map<number, ColdPlace> {
    const { pages, segments } = this.machine.keyspace.cold;
    const places = new Map<number, ColdPlace>();
    pages.scan(0, Infinity, new Set(segments.sealed.keys()), (place, id) => places.set(id, place));
    return places;
  }

  raiseLevel(level: number): void {
    const record = encodeInternalWrite(InternalWrite.RaiseLevel, [String(level), "1.2.3"]);
    this.#apply(this.entry(BatchKind.Raise, [record]), false);
  }

  /** Applies an expiry or eviction entry. */
  removeKeys(kind: BatchKind, keys: readonly string[], database = 0): void {
    const records = keys.map((key) => Buffer.from(key));
    this.#apply(this.entry(kind, records, database), false);
  }

  /** Moves the values to sealed segments. */
  moveToDisk(...keys: readonly string[]): void {
    this.spill(keys);
    const { keyspace } = this.machine;
    keyspace.cold.segments.seal();
    for (const key of keys) {
      const ref = findText(keyspace, key, 0);
      if (keyspace.cold.placeOf(ref) === null && !keyspace.cold.pages.isMiddleCold(ref))
        throw new Error(`${key} has not moved`);
    }
  }

  /** Continues from a snapshot. */
  restart(): void {
    this.machine = this.beginSnapshot().load();
  }

  /** Starts a snapshot. `step` writes a small part of it, and `load` writes the rest and returns the state that it holds. */
  beginSnapshot(): { step(): void; load(): StateMachine } {
    const old = this.machine;
    const at = { index: old.appliedIndex, term: 1, configuration: CONFIGURATION };
    const header = encodeHeader(old.header());
    const snapshot = old.keyspace.beginSnapshot();
    const out = new CollectedBytes();
    let isDone = false;
    return {
      step: () => {
        out.beginSlice();
        isDone ||= snapshot.step(out, { slots: 3, bytes: 2000 });
      },
      load: () => {
        const machine = newMachine(this.#port);
        const reader = new SnapshotReader(machine.keyspace.restore(), (read) =>
          machine.restoreHeader(read, at),
        );
        reader.write(Buffer.concat([header, isDone ? out.bytes() : finish(snapshot, out)]));
        reader.end();
        return machine;
      },
    };
  }

  needed(entry: Entry): NeededValues {
    const needed = new NeededValues(this.machine, TABLE);
    needed.addEntry(entry);
    return needed;
  }

  entry(kind: BatchKind, records: readonly Buffer[], database = 0): Entry {
    const { appliedIndex, sessions } = this.machine;
    const nodeBytes = uuidBytes(`00112233-4455-4677-8899-aabbccddee0${this.origin}`);
    const sequence = sessions.sequenceOf(nodeBytes.toString("latin1"), 1) + 1;
    const builder = new BatchBuilder(kind);
    for (const bytes of records) {
      builder.add(bytes, 0, bytes.length, isInternalWrite(bytes, 0, 1) ? NODE_ACTOR_ID : 0);
    }
    const data = builder.seal({ nodeBytes, incarnation: 1, sequence, aclRevision: 0 }, database);
    stamp(data, { timeMs: this.timeMs, seed: sequence });
    stampMemoryCeiling(data, this.ceilingBytes);
    return { index: appliedIndex + 1, term: 1, kind: EntryKind.Normal, data };
  }

  protected run(entry: Entry, listener: ApplyListener): void {
    this.machine.apply(entry, listener);
  }

  #apply(entry: Entry, hasClient: boolean): string {
    const reply = new RespReply();
    const client = {
      replyForWrite: () => reply,
      writeApplied: () => {},
      writeFailed: () => {},
      rehearsesTransaction: this.rehearses,
    };
    const listener: ApplyListener = {
      batch: ({ count }) => (hasClient ? Array.from({ length: count }, () => client) : null),
      commandThrew: (name, error) => {
        throw new Error(`${name} threw`, { cause: error });
      },
      expired: () => undefined,
      usersChanged: () => undefined,
      membersChanged: () => undefined,
    };
    this.#needed = this.needed(entry);
    // Page reads are never predicted, because the pages that a command will read are not known in advance.
    this.#needed.places.push(...this.#coldPages().values());
    this.#openId = this.machine.keyspace.cold.segments.openId;
    this.unforeseenReads = 0;
    this.run(entry, listener);
    this.#needed = null;
    return reply.takePending().toString("latin1");
  }

  #read(place: ColdPlace): Buffer {
    const needed = this.#needed;
    const isSame = ({ segmentId, offsetBytes }: ColdPlace): boolean =>
      segmentId === place.segmentId && offsetBytes === place.offsetBytes;
    const mayBlock = needed?.isIncomplete === false && place.segmentId < this.#openId;
    if (mayBlock && !needed.places.some(isSame)) this.unforeseenReads++;
    return this.#values.read(place);
  }
}
