/** Checks a snapshot while it is being backed up: that a restore can load it, and which keys need its imperfect segments. */
import { tmpdir } from "node:os";
import {
  PARTITIONS,
  DATABASES,
  Keyspace,
  KeyspaceSnapshotReader,
  readStub,
  type ColdSegment,
} from "@ferrite/storage";
import { SnapshotReader } from "../../engine/state-machine/snapshot-format.ts";
import { spareMemoryBytes } from "../../platform/os/memory-limit.ts";
import { BackupError } from "../export/errors.ts";
import { lossOf, partsBySegment, type LostKey } from "../export/lost-values.ts";
import type { ValuePlace } from "../export/segment-reading.ts";
import { Spool, spoolingOf } from "../export/spool.ts";
import { readRecords } from "../export/state-head.ts";
import type { BackupFacts } from "./backup-file.ts";
import { emptyState } from "./loaded-state.ts";

/** The rest is left for buffers, and for a node that may run beside this process. */
const SPARE_MEMORY_SHARE = 1 / 3;

/** Validates every value. The names of the keys are kept to detect duplicates, for as long as they fit into `namesBytesMax`. */
export class SnapshotCheck {
  readonly #node: string;
  readonly #spool = new Spool(tmpdir());
  readonly #reader: SnapshotReader;

  constructor(facts: BackupFacts, namesBytesMax: number = spareMemoryBytes() * SPARE_MEMORY_SHARE) {
    this.#node = facts.node;
    const machine = emptyState(facts.clusterId, facts.configuration, [], this.#spool);
    const { keyspace } = machine;
    const records = keyspace.restore({
      ...spoolingOf(keyspace),
      emptiesValues: true,
      takeKey: () => keyspace.usedBytes > namesBytesMax,
    });
    this.#reader = new SnapshotReader(records, (header) => machine.restoreHeader(header, facts));
  }

  /** @throws BackupError DAMAGED */
  write(piece: Buffer): void {
    this.#load(() => this.#reader.write(piece));
  }

  /** @throws BackupError DAMAGED */
  end(): void {
    this.#load(() => this.#reader.end());
  }

  [Symbol.dispose](): void {
    this.#spool[Symbol.dispose]();
  }

  #load(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (error instanceof BackupError) throw error;
      const text =
        `the snapshot of ${this.#node} cannot be loaded, so it is not stored as a backup: ` +
        (error as Error).message;
      throw new BackupError("DAMAGED", text, { cause: error });
    }
  }
}

/** A header also counts the flushed keys that were not freed yet. */
export function keyCountProblem(
  keyspace: Keyspace,
  { keys }: Pick<BackupFacts, "keys">,
): string | null {
  let count = 0;
  for (let database = 0; database < PARTITIONS; database++) count += keyspace.sizeOf(database);
  return count === keys ? null : `contains ${count} keys, but its header says ${keys}`;
}

/** One pass collects the stubs of this many segments. It trades passes against memory when many segments are corrupt. */
const SEGMENTS_PER_PASS = 8;

export interface KeyStub extends LostKey, ValuePlace {}

/**
 * Finds the values of imperfect segments by reading a snapshot again. Pages hold no key, so the collections are
 * loaded if such a segment has pages.
 */
export class SnapshotStubs {
  readonly #segments: readonly ColdSegment[];
  readonly #readSnapshot: () => AsyncIterable<Buffer>;
  #bySegment = new Map<number, KeyStub[]>();

  constructor(segments: readonly ColdSegment[], readSnapshot: () => AsyncIterable<Buffer>) {
    this.#segments = segments;
    this.#readSnapshot = readSnapshot;
  }

  /** The stubs that name the segment, without those of flushed keys. @throws ReplicaError, KeyspaceError */
  async of({ id }: ColdSegment): Promise<readonly KeyStub[]> {
    if (!this.#bySegment.has(id)) await this.#collectFrom(id);
    return this.#bySegment.get(id)!;
  }

  async #collectFrom(firstId: number): Promise<void> {
    const segments = this.#segments.filter(({ id }) => id >= firstId).slice(0, SEGMENTS_PER_PASS);
    this.#bySegment = new Map(segments.map(({ id }) => [id, []]));
    let hasPages = false as boolean;
    const records = new KeyspaceSnapshotReader({
      onRecord: ({ isCold, isPage, database, buffer, keyStart, keyEnd }) => {
        if (!isCold || database >= DATABASES) return true;
        const stub = readStub(buffer, keyEnd);
        const stubs = this.#bySegment.get(stub.segmentId);
        if (isPage) hasPages ||= stubs !== undefined;
        else
          stubs?.push({ ...stub, database, name: Buffer.from(buffer.subarray(keyStart, keyEnd)) });
        return true;
      },
    });
    await readRecords(this.#readSnapshot(), records, () => undefined);
    if (hasPages) await this.#collectPages();
  }

  async #collectPages(): Promise<void> {
    using spool = new Spool(tmpdir());
    const keyspace = new Keyspace({ hashSeed: 0, coldValues: spool });
    const records = keyspace.restore({
      ...spoolingOf(keyspace),
      takeKey: () => true,
      // The check of the snapshot reports invalid values.
      onInvalid: () => undefined,
    });
    await readRecords(this.#readSnapshot(), records, ({ hashSeed = 0, cold }) => {
      keyspace.hashSeed = hashSeed;
      keyspace.cold.segments.restore(cold ?? null);
    });
    for (const [id, parts] of partsBySegment(keyspace, this.#bySegment.keys())) {
      for (const { ref, place, leaf } of parts)
        this.#bySegment.get(id)!.push({ ...place, ...lossOf(keyspace, ref, leaf) });
    }
  }
}
