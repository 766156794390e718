/**
 * One connection's writes in flight, oldest first. They complete in submission order, so a sequence number identifies the write that a
 * deferred command follows.
 */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { PASSING_WRITE_BYTES } from "../client/client-turns.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import { TAKEN } from "./outcomes.ts";
import type { QueuedWork } from "../../monitoring/queued-work.ts";

export class WritesInFlight {
  /** Writes ever submitted. */
  added = 0;
  /** Writes ever answered. */
  answered = 0;
  /** Bytes submitted since nothing was in flight: an upper bound of those in flight. */
  bytes = 0;
  /** The part of `bytes` that is copied from other keys. */
  #copiedBytes = 0;
  /** The commands, for the statistics. `#head` indexes the oldest. */
  #commands: RunnableCommand[] = [];
  /** Parallel to `#commands`. Bit 0 says whether the write is timed, and the higher bits hold the letter case of EXEC. */
  #facts: number[] = [];
  #head = 0;
  /** The index after the newest write. Truncating the arrays instead would free their memory and reallocate on each write. */
  #tail = 0;
  readonly #queuedWork: QueuedWork;
  /** This connection's part of the queued work. Each completed write removes an equal share. */
  #workMicroseconds = 0;

  constructor(queuedWork: QueuedWork) {
    this.#queuedWork = queuedWork;
  }

  get hasRoomForWork(): boolean {
    return this.#queuedWork.hasRoom(this.#workMicroseconds);
  }

  /** Adds the expected apply time of the newest write, after its submission. */
  expectWork(microseconds: number): void {
    // The write may have completed already.
    if (this.count > 0) this.#addWork(microseconds);
  }

  #addWork(microseconds: number): void {
    this.#workMicroseconds += microseconds;
    this.#queuedWork.microseconds += microseconds;
  }

  get count(): number {
    return this.added - this.answered;
  }

  /** `spelling` is the letter case of EXEC. */
  add(command: RunnableCommand, sizeBytes: number, isTimed = false, spelling = 0): void {
    this.added++;
    this.bytes += sizeBytes;
    this.#commands[this.#tail] = command;
    this.#facts[this.#tail++] = (spelling << 1) | (isTimed ? 1 : 0);
  }

  /** Adds the expected growth of the next write. A copy may also duplicate everything that earlier writes add. */
  expect(bytes: number, isCopy: boolean): void {
    const added = isCopy ? bytes + this.bytes - this.#copiedBytes : bytes;
    this.bytes += added;
    if (isCopy) this.#copiedBytes += added;
  }

  /** Returns TAKEN if another write may be in flight, and otherwise the count to wait for (outcomes.ts). */
  roomFor(sizeBytes: number, { limits, writePath }: ConnectionHost): number {
    if (this.count === 0) return TAKEN;
    const { writesInFlightMax, writeBytesInFlightMax } = limits;
    if (this.count >= writesInFlightMax) return writesInFlightMax >> 1;
    const bytesMax = Math.min(writeBytesInFlightMax, writePath.shareBytes());
    if (this.bytes + sizeBytes > bytesMax) return 0;
    return this.bytes < PASSING_WRITE_BYTES || this.hasRoomForWork ? TAKEN : this.count >> 1;
  }

  /** Removes the newest write, whose submission was rejected. */
  takeBack(sizeBytes: number): void {
    this.added--;
    this.bytes -= sizeBytes;
    this.#tail--;
  }

  get isOldestTimed(): boolean {
    return this.#head < this.#tail && (this.#facts[this.#head] & 1) === 1;
  }

  get oldestSpelling(): number {
    return this.#head < this.#tail ? this.#facts[this.#head] >> 1 : 0;
  }

  get oldest(): RunnableCommand | undefined {
    return this.#head < this.#tail ? this.#commands[this.#head] : undefined;
  }

  /** Removes and returns the oldest write. */
  end(): RunnableCommand {
    const command = this.oldest;
    if (command === undefined) throw new Error("invariant: an answer without a write");
    this.#addWork(-Math.round(this.#workMicroseconds / this.count));
    this.answered++;
    this.#head++;
    if (this.#head === this.#tail) {
      if (this.#commands.length > KEPT_MAX) {
        this.#commands = [];
        this.#facts = [];
      }
      this.#head = 0;
      this.#tail = 0;
      this.bytes = 0;
      this.#copiedBytes = 0;
    } else if (this.#head >= COMPACT_AT && this.#head * 2 >= this.#tail) {
      this.#commands.splice(0, this.#head);
      this.#facts.splice(0, this.#head);
      this.#tail -= this.#head;
      this.#head = 0;
    }
    return command;
  }
}

const COMPACT_AT = 1024;
/** The most array slots that a connection keeps while it has no writes. */
const KEPT_MAX = 32;
