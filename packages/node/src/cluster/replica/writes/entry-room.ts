/**
 * Whether the keyspace has room for what a leader is about to append. Members apply what is committed, whatever it takes, so it has
 * to fit before it is in the log. What counts is equal on all of them (`blockBytes`); and what is in the log and not applied yet
 * counts as much as it could take at most. A batch that has no room waits until it is known what that took. Where all members
 * refuse writes to a full keyspace in apply (`refusesWhenFull`) that is for the few that are not refused.
 */
import type { Index } from "@ferrite/raft";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";

/** One write adds a block or makes one longer (COPY and SETRANGE from a few bytes), unless it brings the bytes itself (MSET). */
const BYTES_PER_WRITE_MAX = 16 * 1024;
/** Where writes are refused in apply once the keyspace is full, those that are not make little longer (EXPIRE). */
const BYTES_PER_SMALL_WRITE_MAX = 64;
/** Blocks for such bytes, with headers and what is left unused of them. */
const BYTES_PER_BYTE_MAX = 2;
/** What earlier leaders have appended is of unknown size: beyond this part of the room a new one applies that first. */
const FILL_WITH_UNKNOWN_MAX = 0.5;

interface Appended {
  readonly index: Index;
  /** In the log. */
  readonly sizeBytes: number;
  readonly bytes: number;
}

type Machine = Pick<StateMachine, "keyspace" | "appliedIndex" | "refusesWhenFull">;

export class EntryRoom {
  readonly #machine: () => Machine;
  #unknownUpTo = 0;
  /** By this leader and not applied yet, oldest first. */
  #appended: Appended[] = [];
  #appendedBytes = 0;
  #appendedSizeBytes = 0;

  constructor(machine: () => Machine) {
    this.#machine = machine;
  }

  /** Another term or leader; `lastIndex` is the end of this node's log. */
  leaderChanged(lastIndex: Index): void {
    this.#unknownUpTo = lastIndex;
    this.#appended = [];
    this.#appendedBytes = 0;
    this.#appendedSizeBytes = 0;
  }

  /** Whether a batch of so many writes and bytes fits for certain. */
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

  /** Of batches that are not applied yet. */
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
