/**
 * Holds a request until its cold values are in memory, so that it never blocks other clients. A read that runs at once is
 * itself the attempt. Any other request is rehearsed first. For a write, that only reads the keys that it names: it is
 * then refused if a value is lost, instead of becoming a log entry that no node can apply.
 */
import { ValueType, type ColdPlace, type EntryRef } from "@ferrite/storage";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import { AWAITED_VALUES, type DiskWait } from "../../../engine/commands/views/cold-keys.ts";
import type { ColdReads } from "../../../cluster/replica/write-path.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import { placeWord } from "../../../engine/commands/drop-lost.ts";
import { COLD_UNREADABLE } from "../../../engine/commands/error-texts.ts";
import { onlyKeyIndex } from "../../../engine/commands/registry/key-extraction.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import { readCommand } from "../../../engine/state-machine/command-record.ts";
import { isColdUnreadable } from "../../../engine/state-machine/errors.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { announceMembersIn, rehearseRead, rehearseTransaction } from "./read-rehearsal.ts";
import type { Reading } from "./read-confirmation.ts";
import { DEFERRED, TAKEN } from "./outcomes.ts";
import type { DispatchParts } from "./transaction-handler.ts";

/** A held request also loads the values of the pipelined requests behind it, up to these limits. */
export const READ_AHEAD_REQUESTS_MAX = 64;
const READ_AHEAD_BYTES_MAX = 256 * 1024;

/** Serving a blocked client never changes an existing key of these types. */
const NEVER_AWAITED: ReadonlySet<ValueType> = new Set([
  ValueType.String,
  ValueType.Hash,
  ValueType.Set,
  ValueType.Json,
]);

const otherArgv = new Argv();

export class ColdRequests {
  /** The bytes that have arrived end here, in the buffer of the request that is dispatched. */
  inputEnd = 0;
  readonly #parts: DispatchParts;
  readonly #cold: ColdReads;
  readonly #wait: DiskWait;
  /** The next request has been held, and is dispatched again. */
  isResuming = false;
  /** See `Repeats`. */
  #reported = 0;
  /** The request is about to run as a read. */
  #mayRun = false;
  #replyMode: ClientStream["replyMode"] = "on";
  /** What a held FERRITE.DROPLOST has found. */
  #lost: readonly ColdPlace[] | string | null = null;
  #isClosed = false;

  constructor(parts: DispatchParts, cold: ColdReads) {
    this.#parts = parts;
    this.#cold = cold;
    this.#wait = cold.newWait();
  }

  /** The client is gone, or no value is on disk any more. Its pinned values must not keep other clients waiting. */
  close(): void {
    this.#isClosed = true;
    this.#wait.release();
  }

  /** Returns null if the request may go on, an error reply, or DEFERRED. The request ends at `end` of its buffer. */
  admit(command: RunnableCommand, argv: Argv, end: number): string | number | null {
    const { client, context, pipeline, transaction } = this.#parts;
    const isExec = command.name === "exec" && transaction.isOpen && !transaction.isFailed;
    if (!isExec && (transaction.isOpen || (command.kind !== "read" && command.kind !== "write")))
      return null;
    // A search has a wait of its own.
    if (command.kind === "read" && command.searches === true) return null;
    const runsNow =
      command.kind === "read" &&
      pipeline.isEmpty &&
      (command.waits?.timeoutMsOf(argv) ?? null) === null;
    const outcome = runsNow ? null : this.#rehearse(command, argv, end);
    this.#mayRun = outcome === null && !isExec && pipeline.isEmpty;
    if (this.#mayRun) {
      context.wait = this.#wait;
      this.#replyMode = client.replyMode;
      client.repeats.reset(this.#reported);
    }
    return outcome;
  }

  /** Call this with the outcome of every dispatch. Returns DEFERRED instead if the request has lacked a value. */
  settle(outcome: number, argv: Argv, end: number): number {
    const { client, context } = this.#parts;
    if (this.#mayRun) {
      this.#mayRun = false;
      context.wait = null;
      this.#reported = client.repeats.reported;
      client.repeats.reset();
      if (outcome === TAKEN && this.#wait.hasMissed) {
        client.replyMode = this.#replyMode;
        const command = client.lastCommand as RunnableCommand;
        this.#wait.resume();
        for (const place of this.#named(command, argv)) this.#segments.expect(place);
        announceMembersIn(client, command, argv, client.database);
        this.#readAhead(argv.buffer, end);
        this.#wait.end();
        const resume = client.holdRequest();
        if (this.#wait.load(resume)) resume();
        this.isResuming = true;
        return DEFERRED;
      }
    }
    if (outcome !== TAKEN) return outcome;
    this.isResuming = false;
    this.#reported = 0;
    this.#lost = null;
    this.#cold.releaseAfterWrites(this.#wait);
    return outcome;
  }

  /** Holds FERRITE.DROPLOST until the lost parts are known, and submits it with them. Returns null for a missing key, or an error reply. */
  takeDropLost(command: RunnableCommand, argv: Argv): string | number | null {
    const { client, pipeline } = this.#parts;
    if (!pipeline.isEmpty) return 0;
    const outcome = this.#lost;
    if (typeof outcome === "string") return outcome;
    if (outcome !== null) {
      const words = [argv.bytes(0), argv.bytes(1), ...outcome.map(placeWord)];
      return pipeline.submitMarked(command, encodeRequest(words));
    }
    const { keyspace } = client.host.replica;
    const find = (): EntryRef => keyspace.find(argv.buffer, argv.starts[1], argv.ends[1], 0);
    const ref = withDatabase(keyspace, client.database, find);
    if (ref === 0) return null;
    void this.#cold
      .findLost(ref, () => !this.#isClosed)
      .then((lost) => (this.#lost = lost))
      .finally(client.holdRequest());
    this.isResuming = true;
    return DEFERRED;
  }

  /** Whether a lease read may run although apply is behind, which it often is while it waits for the disk. */
  mayPassApply(reading: Reading): boolean {
    const { client } = this.#parts;
    if (client.consistency !== "lease" || !("command" in reading)) return false;
    const { command, argv } = reading;
    const isPlain = command.kind === "read" && command.unnamedKeysOf === undefined;
    const index = isPlain && command.waits === undefined ? onlyKeyIndex(command) : 0;
    if (index === 0 || index >= argv.count) return false;
    const { keyspace } = client.host.replica;
    const type = withDatabase(keyspace, client.database, () => {
      const nowMs = client.host.replica.logicalNowMs();
      const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
      return ref === 0 ? null : keyspace.type(ref);
    });
    const mayBeAwaited = type === null || !NEVER_AWAITED.has(type);
    return this.#cold.isUnchangedSinceApply(argv.latin1(index), mayBeAwaited);
  }

  get #segments(): ClientStream["host"]["replica"]["keyspace"]["cold"]["segments"] {
    return this.#parts.client.host.replica.keyspace.cold.segments;
  }

  /** Loads and pins the values of a request that runs later, or that cannot be undone. */
  #rehearse(command: RunnableCommand, argv: Argv, end: number): string | number | null {
    const { client, transaction } = this.#parts;
    const wait = this.#wait;
    wait.begin();
    try {
      if (command.kind === "read") rehearseRead(client, wait, command, argv);
      else for (const place of this.#named(command, argv)) this.#touch(place);
      if (transaction.isOpen && transaction.hasReads) {
        const length = transaction.write(0, client.database);
        rehearseTransaction(client, wait, transaction.bytes.subarray(0, length));
      }
      if (wait.hasMissed) this.#readAhead(argv.buffer, end);
    } catch (error) {
      if (isColdUnreadable(error)) return COLD_UNREADABLE;
      throw error;
    } finally {
      wait.end();
    }
    const { hasMissed } = wait;
    // It would otherwise queue for memory again and again.
    if (this.isResuming && !hasMissed) return null;
    let resume: (() => void) | null = null;
    const isLoaded = wait.load(() => resume?.());
    if (isLoaded && !hasMissed) return null;
    resume = client.holdRequest();
    if (isLoaded) resume();
    this.isResuming = true;
    return DEFERRED;
  }

  #touch(place: ColdPlace): void {
    try {
      this.#segments.readAt(place);
    } catch (error) {
      if (error !== AWAITED_VALUES) throw error;
    }
  }

  /** The values of the keys that the request names. For EXEC, they are those of its transaction. */
  #named(command: RunnableCommand, argv: Argv): readonly ColdPlace[] {
    const { client, transaction } = this.#parts;
    const needed = this.#cold.needed();
    if (transaction.isOpen) {
      const length = transaction.write(0, client.database);
      needed.addRecord(transaction.bytes, 0, length, true);
    } else needed.addCommand(command, argv, client.database);
    return needed.places;
  }

  /** These requests are not authorized yet, which is harmless because nothing of them reaches the client, and only fast ones run. */
  #readAhead(buffer: Buffer, from: number): void {
    const { table, database } = this.#parts.client;
    const needed = this.#cold.needed();
    let at = from;
    for (let left = READ_AHEAD_REQUESTS_MAX; left > 0 && at < this.inputEnd; left--) {
      at = readCommand(buffer, at, Math.min(this.inputEnd, from + READ_AHEAD_BYTES_MAX), otherArgv);
      const command = at < 0 ? null : table.lookup(otherArgv);
      if (command === null) break;
      const count = needed.places.length;
      needed.addCommand(command, otherArgv, database);
      // Only the command itself finds the page that it needs.
      const isFastRead = command.kind === "read" && command.flags.includes("fast");
      if (needed.places.length === count && isFastRead)
        rehearseRead(this.#parts.client, this.#wait, command, otherArgv);
    }
    let bytes = 0;
    for (const place of needed.places)
      if ((bytes += place.lengthBytes) <= READ_AHEAD_BYTES_MAX) this.#segments.expect(place);
  }
}
