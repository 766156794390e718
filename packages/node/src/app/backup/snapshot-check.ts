/** Checks a snapshot while it is being backed up: that a restore can load it, and which keys need its imperfect segments. */
import {
  PARTITIONS,
  DATABASES,
  Keyspace,
  KeyspaceSnapshotReader,
  readStub,
  type ColdSegment,
} from "@ferrite/storage";
import {
  SnapshotHeaderReader,
  type StateHeader,
} from "../../engine/state-machine/snapshot-format.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { spareMemoryBytes } from "../../platform/os/memory-limit.ts";
import { BackupError } from "../export/errors.ts";
import type { BackupFacts } from "./backup-file.ts";
import { emptyState } from "./loaded-state.ts";
import { keyAt, partsBySegment, type LostKey, type ValuePlace } from "../export/segment-reading.ts";

/** The rest is left for buffers, and for a node that may run beside this process. */
const SPARE_MEMORY_SHARE = 2 / 3;
/** A loaded state of short keys takes up to this multiple of its snapshot's size. */
const LOADED_SIZE_FACTOR = 4;

/** The memory that a `SnapshotCheck` may use now. */
export function verificationBytesMax(): number {
  return Math.floor(spareMemoryBytes() * SPARE_MEMORY_SHARE);
}

interface Loading {
  readonly machine: StateMachine;
  readonly records: ReturnType<Keyspace["restore"]>;
}

export class SnapshotCheck {
  readonly #facts: BackupFacts;
  readonly #memoryBytesMax: number;
  /** Null once the header has been read. */
  #head: SnapshotHeaderReader | null = new SnapshotHeaderReader();
  /** Null once the check has ended or has reached the memory limit. */
  #loading: Loading | null;

  constructor(facts: BackupFacts, memoryBytesMax: number) {
    this.#facts = facts;
    this.#memoryBytesMax = memoryBytesMax;
    const machine = emptyState(facts.clusterId, facts.configuration);
    // Any bytes are a valid string, so only its key is kept, to detect duplicates. If memory may be short, the key is dropped too.
    const fits = facts.sizeBytes * LOADED_SIZE_FACTOR <= memoryBytesMax;
    const records = machine.keyspace.restore(
      fits ? { emptiesStrings: true } : { takeString: () => undefined },
    );
    this.#loading = { machine, records };
  }

  /** @throws BackupError DAMAGED */
  write(piece: Buffer): void {
    this.#load(({ machine, records }) => {
      if (this.#head === null) records.write(piece);
      else {
        const read = this.#head.write(piece);
        if (read === null) return;
        this.#head = null;
        machine.restoreHeader(read.header, this.#facts);
        records.write(read.rest);
      }
      if (machine.keyspace.usedBytes > this.#memoryBytesMax) this.#loading = null;
    });
  }

  /** Returns false if the state does not fit into the memory limit. @throws BackupError DAMAGED */
  end(): boolean {
    const hasFitted = this.#loading !== null;
    this.#load(({ records }) => records.end());
    this.#loading = null;
    return hasFitted;
  }

  #load(work: (loading: Loading) => void): void {
    try {
      if (this.#loading !== null) work(this.#loading);
    } catch (error) {
      const text =
        `the snapshot of ${this.#facts.node} cannot be loaded, so it is not stored as a backup: ` +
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
      onStart: () => undefined,
      onEnd: () => undefined,
      isKnownType: () => true,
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
    await this.#read(records, () => undefined);
    if (hasPages) await this.#collectPages();
  }

  async #collectPages(): Promise<void> {
    const keyspace = new Keyspace({ hashSeed: 0 });
    // The check of the snapshot reports invalid values.
    const records = keyspace.restore({ takeString: () => undefined, onInvalid: () => undefined });
    await this.#read(records, ({ hashSeed = 0, cold }) => {
      keyspace.hashSeed = hashSeed;
      keyspace.cold.segments.restore(cold ?? null);
    });
    for (const [id, parts] of partsBySegment(keyspace, this.#bySegment.keys())) {
      for (const { ref, place, pageId } of parts) {
        if (pageId !== 0) this.#bySegment.get(id)!.push({ ...place, ...keyAt(keyspace, ref) });
      }
    }
  }

  async #read(
    records: { write(bytes: Buffer): void; end(): void },
    onHeader: (header: StateHeader) => void,
  ): Promise<void> {
    let head: SnapshotHeaderReader | null = new SnapshotHeaderReader();
    for await (const piece of this.#readSnapshot()) {
      if (head === null) {
        records.write(piece);
        continue;
      }
      const read = head.write(piece);
      if (!read) continue;
      head = null;
      onHeader(read.header);
      records.write(read.rest);
    }
    records.end();
  }
}
