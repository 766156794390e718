/** Loads a snapshot while it is being backed up, to prove that a restore can load it. */
import { PARTITIONS, type Keyspace } from "@ferrite/storage";
import { SnapshotHeaderReader } from "../../engine/state-machine/snapshot-format.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { spareMemoryBytes } from "../../platform/os/memory-limit.ts";
import { BackupError } from "../export/errors.ts";
import type { BackupFacts } from "./backup-file.ts";
import { emptyState } from "./loaded-state.ts";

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
