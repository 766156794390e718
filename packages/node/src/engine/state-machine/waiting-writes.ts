/** What nodes write of clients that wait; see waiting-service.ts. */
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

/** A write of which only the time counts: no waiter has the id 0. */
export const NO_CHANGE: Buffer = encodeCancel(0);

/** `node`: 16 bytes as a byte string. */
export function encodeDrop(node: string, lastId: number): Buffer {
  return encodeInternalWrite(InternalWrite.DropWaiters, [node, String(lastId)]);
}

/** Before the words of a command that is about another database than 0: this one and the database. No command is called so. */
const IN_DATABASE = "";

/** `words`: the command that puts back what somebody was given who had left. */
export function encodeGiveBack(words: readonly string[], database: number): Buffer {
  const place = database === 0 ? [] : [IN_DATABASE, String(database)];
  return encodeInternalWrite(InternalWrite.GiveBack, [...place, ...words]);
}

/**
 * Carries one out that `node` has written. Returns how many waiters it was about: 0 when the one that is meant waits no more. Null:
 * these words are something else. A string is an error.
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
  // No node speaks for clients of another.
  if (waiter === undefined || waiter.node !== node) return 0;
  if (name === InternalWrite.CancelWaiter) service.cancel(waiter);
  else service.claim(waiter, Number(second));
  return 1;
}
