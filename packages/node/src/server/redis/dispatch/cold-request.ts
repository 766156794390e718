/**
 * Holds a request until its cold values are in memory, so that it never blocks other clients. A write is held too: it
 * is then refused if a value is lost, instead of becoming a log entry that no node can apply.
 */
import type { ColdPlace } from "@ferrite/storage";
import type { ColdLoad } from "../../../engine/commands/views/cold-keys.ts";
import type { ColdReads } from "../../../cluster/replica/write-path.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { COLD_UNREADABLE } from "../../../engine/commands/error-texts.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { readCommand } from "../../../engine/state-machine/command-record.ts";
import type { ClientStream } from "../client/client-stream.ts";
import type { Transaction } from "../transactions/transaction.ts";
import { DEFERRED } from "./outcomes.ts";
import type { Pipeline } from "./pipeline.ts";
import type { ReadConfirmation } from "./read-confirmation.ts";

/** A held request also loads the values of the pipelined requests behind it, up to these limits. */
export const READ_AHEAD_REQUESTS_MAX = 64;
const READ_AHEAD_BYTES_MAX = 256 * 1024;

const aheadArgv = new Argv();

export class ColdRequests {
  /** The bytes that have arrived end here, in the buffer of the request that is dispatched. */
  inputEnd = 0;
  readonly #client: ClientStream;
  readonly #pipeline: Pipeline;
  readonly #transaction: Transaction;
  readonly #stream: Pick<ReadConfirmation, "consumedBytes">;
  /** The load for which a request has been held. That request may have been refused since. */
  #load: ColdLoad | null = null;
  /** The stream offset of the last request that needed cold values. A request is dispatched again after each wait. */
  #requestAt = -1;
  /** The values that were read ahead for later requests, which have been counted as misses. */
  #aheadCount = 0;
  #readsAhead = true;

  constructor(
    client: ClientStream,
    pipeline: Pipeline,
    transaction: Transaction,
    stream: Pick<ReadConfirmation, "consumedBytes">,
  ) {
    this.#stream = stream;
    this.#pipeline = pipeline;
    this.#client = client;
    this.#transaction = transaction;
  }

  /** Whether the next request has been dispatched before, and was held. */
  get isResuming(): boolean {
    return this.#load !== null && this.#requestAt === this.#stream.consumedBytes;
  }

  /** The client is gone. Its load must not keep those of other clients waiting. */
  close(): void {
    this.#load?.release();
  }

  /** Returns null if the request may go on, an error reply, or DEFERRED. The request ends at `end` of its buffer. */
  admit(
    cold: ColdReads,
    command: RunnableCommand,
    argv: Argv,
    end: number,
  ): string | number | null {
    const held = this.isResuming ? this.#load : null;
    if (this.#load !== null) cold.releaseAfterWrites(this.#load);
    this.#load = null;
    const places = this.#placesOf(cold, command, argv);
    if (places.length === 0) return null;
    const lacking = places.filter((place) => cold.lacks(place)).length;
    if (this.#requestAt !== this.#stream.consumedBytes) {
      this.#requestAt = this.#stream.consumedBytes;
      const ahead = Math.min(this.#aheadCount, places.length - lacking);
      this.#aheadCount -= ahead;
      cold.count(places.length - lacking - ahead, lacking + ahead);
    }
    // A request that runs later must pin its values until then.
    const runsNow = command.kind === "read" && this.#pipeline.isEmpty;
    if (lacking === 0 && (runsNow || held !== null)) return null;
    // The value that has failed may be one that was read ahead.
    if (held?.error && !this.#readsAhead) return COLD_UNREADABLE;
    const ahead = held?.error || lacking === 0 ? [] : this.#placesAhead(cold, argv.buffer, end);
    this.#readsAhead = ahead.length > 0;
    this.#aheadCount += ahead.length;
    const load = cold.load([...places, ...ahead], () => resume());
    if (load.isDone) return (cold.releaseAfterWrites(load), null);
    const resume = this.#client.holdRequest();
    this.#load = load;
    return DEFERRED;
  }

  #placesOf(cold: ColdReads, command: RunnableCommand, argv: Argv): readonly ColdPlace[] {
    const transaction = this.#transaction;
    const { database } = this.#client;
    const needed = cold.needed();
    if (!transaction.isOpen) needed.addCommand(command, argv, database);
    else if (command.name === "exec" && !transaction.isFailed) {
      const length = transaction.write(0, database);
      needed.addRecord(transaction.bytes, 0, length, true);
    }
    return needed.places;
  }

  /** These requests are not authorized yet, which is harmless because nothing of them reaches the client. */
  #placesAhead(cold: ColdReads, buffer: Buffer, from: number): readonly ColdPlace[] {
    const { table, database } = this.#client;
    const needed = cold.needed();
    let at = from;
    for (let left = READ_AHEAD_REQUESTS_MAX; left > 0 && at < this.inputEnd; left--) {
      at = readCommand(buffer, at, Math.min(this.inputEnd, from + READ_AHEAD_BYTES_MAX), aheadArgv);
      const command = at < 0 ? null : table.lookup(aheadArgv);
      if (command === null) break;
      needed.addCommand(command, aheadArgv, database);
    }
    let bytes = 0;
    return needed.places.filter(
      (place) => cold.lacks(place) && (bytes += place.lengthBytes) <= READ_AHEAD_BYTES_MAX,
    );
  }
}
