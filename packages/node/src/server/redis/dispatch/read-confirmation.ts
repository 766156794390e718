import { type KeyspaceApi } from "@ferrite/storage";
import type { CommandSpec } from "../../../engine/commands/command.ts";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import { extractKeys, onlyKeyIndex } from "../../../engine/commands/registry/key-extraction.ts";
import { Argv } from "../../../engine/resp/argv.ts";
import { TransactionReader } from "../../../engine/state-machine/transaction-record.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { Transaction } from "../transaction.ts";

/** One command, or all commands of a transaction. */
export type Reading = { readonly command: CommandSpec; readonly argv: Argv } | Transaction;

interface Span {
  readonly agreedMs: number;
  readonly nowMs: number;
}

/** These can be shared, because no other connection runs while they are in use. */
const reader = new TransactionReader();
const queuedArgv = new Argv();

/** Whether any key or field has an expiry. */
export function mayExpire(client: ClientStream): boolean {
  const { keyspace } = client.host.replica;
  return keyspace.volatileSize > 0 || !keyspace.deadlines.isEmpty;
}

/**
 * Detects whether a read names a key that has expired by this node's clock but not by the log's time. A write that renews the key may be in
 * flight with an earlier timestamp, so a linearizable read must not report the key as gone.
 *
 *   last entry applied      PEXPIRE is stamped      expires      GET      PEXPIRE is applied
 *   ───────┼───────────────────────┼───────────────────┼──────────┼──────────────┼──────────▶
 *       agreedMs                                                nowMs
 */
export function namesExpiring(client: ClientStream, reading: Reading, span: Span): boolean {
  const { keyspace } = client.host.replica;
  // Most reads have one key, and this path allocates nothing for them.
  if (!(reading instanceof Transaction) && client.database === keyspace.database) {
    const index = onlyKeyIndex(reading.command);
    if (index > 0) return expires(keyspace, reading.argv, index, span);
  }
  const names = (command: CommandSpec, argv: Argv): boolean =>
    (extractKeys(command, argv) ?? []).some(({ index }) => expires(keyspace, argv, index, span));
  return withDatabase(keyspace, client.database, () => {
    if (!(reading instanceof Transaction)) return names(reading.command, reading.argv);
    const length = reading.write(0, client.database);
    reader.open(reading.bytes, 0, length);
    while (reader.nextCommand(queuedArgv)) {
      if (names(client.host.table.lookup(queuedArgv)!, queuedArgv)) return true;
    }
    return false;
  });
}

/** Whether the key in argument `index`, or one of its fields or members, expires within the span. */
function expires(keyspace: KeyspaceApi, argv: Argv, index: number, span: Span): boolean {
  const { buffer, starts, ends } = argv;
  const ref = keyspace.find(buffer, starts[index], ends[index], span.agreedMs);
  if (ref === 0) return false;
  const expireAtMs = keyspace.expireAtMs(ref);
  const isDue = expireAtMs !== 0 && expireAtMs <= span.nowMs;
  if (isDue && keyspace.find(buffer, starts[index], ends[index], span.nowMs) === 0) return true;
  const { deadlines } = keyspace;
  return deadlines.expiredIn(ref, span.nowMs) !== deadlines.expiredIn(ref, span.agreedMs);
}

/**
 * Which reads of a connection a confirmation by the leader covers: those whose bytes had arrived when it was asked for.
 * So a pipeline of linearizable reads costs one confirmation, and a read never uses one older than itself.
 */
export class ReadConfirmation {
  /** The stream offset of the client's first unconsumed byte. */
  consumedBytes = 0;
  /** Reads that end at or before this position in the client's stream of bytes are covered. */
  #coveredTo = 0;
  #pendingTo = -1;
  /** The error for the covered reads if the confirmation failed. */
  errorText: string | null = null;

  /**
   * The stream offset of the last request that also had to commit a no-op entry, to confirm that a key has expired
   * (read-confirmation.ts).
   */
  #timedAt = -1;

  /** Whether the next request needs the time confirmed. */
  get wantsTime(): boolean {
    return this.#timedAt === this.consumedBytes;
  }

  wantTime(): void {
    this.#timedAt = this.consumedBytes;
  }

  get inProgress(): boolean {
    return this.#pendingTo >= 0;
  }

  /** Whether the last confirmation covers the next request, which has `sizeBytes`. */
  coversNext(sizeBytes: number): boolean {
    return this.consumedBytes + sizeBytes <= this.#coveredTo;
  }

  /** Starts a confirmation. `waitingBytes` are received but not yet consumed. */
  begin(waitingBytes: number): void {
    this.#pendingTo = this.consumedBytes + waitingBytes;
  }

  end(errorText: string | null): void {
    this.#coveredTo = this.#pendingTo;
    this.#pendingTo = -1;
    this.errorText = errorText;
  }
}
