/**
 * The internal writes about blocked clients (waiters). With a claim, a node confirms that its client still wants the
 * data at key argument `index`. See waiting-service.ts.
 */
import type { ApplyListener } from "./apply-listener.ts";
import { encodeInternalWrite, InternalWrite } from "./internal-writes.ts";
import type { Waiter } from "./waiter.ts";
import type { WaitingService } from "./waiting-service.ts";

export function encodeClaim({ id }: Waiter, index: number): Buffer {
  return encodeInternalWrite(InternalWrite.ClaimForWaiter, [String(id), String(index)]);
}

export function encodeCancel(waiterId: number): Buffer {
  return encodeInternalWrite(InternalWrite.CancelWaiter, [String(waiterId)]);
}

/** A no-op that only advances the log time, because no waiter has the ID 0. */
export const NO_CHANGE: Buffer = encodeCancel(0);

/** `node`: 16 bytes as a byte string. */
export function encodeDrop(node: string, lastId: number): Buffer {
  return encodeInternalWrite(InternalWrite.DropWaiters, [node, String(lastId)]);
}

/** For a database other than 0, this word and the database number precede the command. No command has an empty name. */
const IN_DATABASE = "";

/** `words` is the command that puts back elements served to a client that had disconnected. */
export function encodeGiveBack(words: readonly string[], database: number): Buffer {
  const place = database === 0 ? [] : [IN_DATABASE, String(database)];
  return encodeInternalWrite(InternalWrite.GiveBack, [...place, ...words]);
}

/**
 * Applies a write proposed by `node`. Returns the number of affected waiters (0 if the waiter is no longer blocked), an error reply, or
 * null if the write is of another kind.
 */
export function applyWaitingWrite(
  service: WaitingService,
  [name, ...words]: readonly string[],
  node: string,
  listener: ApplyListener,
): number | string | null {
  const [first, second] = words;
  if (name === InternalWrite.GiveBack) {
    const isBack =
      first === IN_DATABASE
        ? service.giveBack(Number(second), words.slice(2), listener)
        : service.giveBack(0, words, listener);
    return isBack ? 1 : "ERR the slot of the key is moving to another shard";
  }
  if (name === InternalWrite.DropWaiters) {
    const before = service.clients.count;
    service.drop(first, Number(second), listener);
    return before - service.clients.count;
  }
  if (name !== InternalWrite.ClaimForWaiter && name !== InternalWrite.CancelWaiter) return null;
  const waiter = service.clients.get(Number(first));
  // A node may claim or cancel only for its own clients.
  if (waiter === undefined || waiter.node !== node) return 0;
  if (name === InternalWrite.CancelWaiter) service.cancel(waiter);
  else service.claim(waiter, Number(second));
  return 1;
}
