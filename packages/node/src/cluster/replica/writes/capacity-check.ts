/**
 * Checks that the keyspace has capacity for a batch before the leader appends it, because members must apply whatever is committed. The
 * measure, `blockBytes`, is equal on all members, and unapplied entries count with their worst-case growth. A batch that might not fit
 * waits until those are applied. With `refusesWhenFull`, only the few writes that apply does not reject need this headroom.
 */
import type { Index } from "@ferrite/raft";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";

/** The most that one write can add beyond its own size: a new or longer block, as COPY or SETRANGE makes from a few bytes. */
const BYTES_PER_WRITE_MAX = 16 * 1024;
/** With `refusesWhenFull`, the writes that still run in a full keyspace, such as EXPIRE, add only a little. */
const BYTES_PER_SMALL_WRITE_MAX = 64;
/** The block bytes per byte of a request, including headers and unused space. */
const BYTES_PER_BYTE_MAX = 2;
/** The growth from earlier leaders' entries is unknown. Above this fill level, a new leader applies them before it appends. */
const FILL_WITH_UNKNOWN_MAX = 0.5;

interface Appended {
  readonly index: Index;
  /** The size of the entry. `bytes` is its worst-case growth of the keyspace. */
  readonly sizeBytes: number;
  readonly bytes: number;
}

type Machine = Pick<StateMachine, "keyspace" | "appliedIndex" | "refusesWhenFull">;

export class CapacityCheck {
  readonly #machine: () => Machine;
  #unknownUpTo = 0;
  /** The unapplied entries that this leader has appended, oldest first. */
  #appended: Appended[] = [];
  #appendedBytes = 0;
  #appendedSizeBytes = 0;

  constructor(machine: () => Machine) {
    this.#machine = machine;
  }

  /** `lastIndex` is the end of this node's log. */
  leaderChanged(lastIndex: Index): void {
    this.#unknownUpTo = lastIndex;
    this.#appended = [];
    this.#appendedBytes = 0;
    this.#appendedSizeBytes = 0;
  }

  /** Whether a batch with this many writes and bytes is certain to fit. */
  isFor(writes: number, sizeBytes: number): boolean {
    const { keyspace, appliedIndex, refusesWhenFull } = this.#machine();
    const { blockBytes, blockBytesMax } = keyspace;
    const isUnknown = appliedIndex < this.#unknownUpTo && !refusesWhenFull;
    if (isUnknown && blockBytes > blockBytesMax * FILL_WITH_UNKNOWN_MAX) return false;
    this.#letGo(appliedIndex);
    return blockBytes + this.#appendedBytes + this.#bytesOf(writes, sizeBytes) <= blockBytesMax;
  }

  appended(index: Index, writes: number, sizeBytes: number): void {
    const bytes = this.#bytesOf(writes, sizeBytes);
    this.#appended.push({ index, sizeBytes, bytes });
    this.#appendedBytes += bytes;
    this.#appendedSizeBytes += sizeBytes;
  }

  #letGo(appliedIndex: Index): void {
    let applied = 0;
    while (applied < this.#appended.length && this.#appended[applied].index <= appliedIndex) {
      this.#appendedBytes -= this.#appended[applied].bytes;
      this.#appendedSizeBytes -= this.#appended[applied].sizeBytes;
      applied++;
    }
    if (applied > 0) this.#appended.splice(0, applied);
  }

  /** The total size of the unapplied batches. */
  get appendedSizeBytes(): number {
    this.#letGo(this.#machine().appliedIndex);
    return this.#appendedSizeBytes;
  }

  #bytesOf(writes: number, sizeBytes: number): number {
    const { refusesWhenFull } = this.#machine();
    const perWrite = refusesWhenFull ? BYTES_PER_SMALL_WRITE_MAX : BYTES_PER_WRITE_MAX;
    return writes * perWrite + sizeBytes * BYTES_PER_BYTE_MAX;
  }
}
