/**
 * A write by an in-process client that runs only if certain keys are unchanged. It is logged as one transaction record, but needs neither
 * WATCH and MULTI nor the permission to use them (engine/state-machine/DESIGN.md, "Transactions"). If the condition fails, the reply is
 * that of an aborted EXEC.
 */
import {
  TRANSACTION_HEADER_BYTES,
  WATCHED_KEY_HEADER_BYTES,
  writeTransactionHeader,
  writeWatchedKey,
} from "./transaction-record.ts";

export interface WriteCondition {
  readonly keys: readonly Buffer[];
  /** Whether the keys existed. The same must hold when the write is applied. */
  readonly wasThere: boolean;
  /** This node's count of key changes when it read the keys. They must not have changed since. */
  readonly changes: number;
  /** Requests, in RESP, that run before the write. */
  readonly before: readonly Buffer[];
}

/** The conditions of one client's writes, by key. */
export interface WriteConditions {
  get(key: string): WriteCondition | undefined;
}

/** `aclRevision` is the ACL revision under which the write was authorized. */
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
