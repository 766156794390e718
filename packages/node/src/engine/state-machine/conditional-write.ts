/**
 * A write of a client within the process that is done only if some keys are as they were: a transaction for which nobody has to say WATCH or
 * MULTI, or be allowed to. It comes to the log as one record and is judged there (engine/state-machine/DESIGN.md, "Transactions"). When it is not done
 * the answer is that of EXEC.
 */
import {
  TRANSACTION_HEADER_BYTES,
  WATCHED_KEY_HEADER_BYTES,
  writeTransactionHeader,
  writeWatchedKey,
} from "./transaction-record.ts";

export interface WriteCondition {
  readonly keys: readonly Buffer[];
  /** Whether they were there, and have to be. */
  readonly wasThere: boolean;
  /** How many changes of keys this node had applied when it was so: these may not have changed since. */
  readonly changes: number;
  /** Requests, in RESP, that run before the write. */
  readonly before: readonly Buffer[];
}

/** Of the writes of one client, by their keys. */
export interface WriteConditions {
  get(key: string): WriteCondition | undefined;
}

/** `aclRevision`: of the users under which the write is allowed. */
export function conditionalWrite(
  request: Buffer,
  { keys, wasThere, changes, before }: WriteCondition,
  aclRevision: number,
): Buffer {
  const requests = [...before, request];
  const commandBytes = requests.reduce((sum, { length }) => sum + length, 0);
  const keyBytes = keys.reduce((sum, { length }) => sum + WATCHED_KEY_HEADER_BYTES + length, 0);
  const sizeBytes = TRANSACTION_HEADER_BYTES + commandBytes + keyBytes;
  const record = Buffer.allocUnsafe(sizeBytes);
  const commands = requests.length;
  writeTransactionHeader(record, {
    database: 0,
    commands,
    commandBytes,
    aclRevision,
    changes,
    watchedKeys: keys.length,
  });
  let at = TRANSACTION_HEADER_BYTES;
  for (const each of requests) at += each.copy(record, at);
  for (const key of keys) at = writeWatchedKey(record, at, { key, wasThere, database: 0 });
  return record;
}
