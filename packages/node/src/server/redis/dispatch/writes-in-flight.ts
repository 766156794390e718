/**
 * The writes of one connection that are on their way through the log, oldest first. They are answered in the order
 * they were given, so that a number says which one a put-aside command follows.
 */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { QueuedWork } from "../queued-work.ts";

export class WritesInFlight {
  /** Writes ever submitted. */
  added = 0;
  /** Writes ever answered. */
  answered = 0;
  /** Bytes submitted since nothing was in flight: an upper bound of those in flight. */
  bytes = 0;
  /** The part of them that is copied from other keys. */
  #copiedBytes = 0;
  /** What they are, for the counts; `#head` is the oldest. */
  #commands: RunnableCommand[] = [];
  /** Whether it is looked how long they take, and above that bit how EXEC was written; beside `#commands`. */
  #facts: number[] = [];
  #head = 0;
  /** Behind the newest. An array that is emptied gives up its memory, and would ask for new with each write. */
  #tail = 0;
  readonly #queuedWork: QueuedWork;
  /** Their part of it. Each answer takes an equal part away. */
  #workMicroseconds = 0;

  constructor(queuedWork: QueuedWork) {
    this.#queuedWork = queuedWork;
  }

  get hasRoomForWork(): boolean {
    return this.#queuedWork.hasRoom(this.#workMicroseconds);
  }

  /** Of the newest, once it is on its way. */
  expectWork(microseconds: number): void {
    // It may have been answered at once.
    if (this.count > 0) this.#addWork(microseconds);
  }

  #addWork(microseconds: number): void {
    this.#workMicroseconds += microseconds;
    this.#queuedWork.microseconds += microseconds;
  }

  get count(): number {
    return this.added - this.answered;
  }

  /** `spelling`: of EXEC. */
  add(command: RunnableCommand, sizeBytes: number, isTimed = false, spelling = 0): void {
    this.added++;
    this.bytes += sizeBytes;
    this.#commands[this.#tail] = command;
    this.#facts[this.#tail++] = (spelling << 1) | (isTimed ? 1 : 0);
  }

  /** The next one adds so much besides its own length. A copy may be one of all that those before it bring. */
  expect(bytes: number, isCopy: boolean): void {
    const added = isCopy ? bytes + this.bytes - this.#copiedBytes : bytes;
    this.bytes += added;
    if (isCopy) this.#copiedBytes += added;
  }

  /** The newest was refused: it is not on its way. */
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

  /** The oldest is answered. Returns it. */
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
/** Places that a connection without writes holds on to. */
const KEPT_MAX = 32;
