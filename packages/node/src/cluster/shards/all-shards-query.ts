/**
 * Asks every shard for its part of a result. Each part names the slots that its shard owned in the step that computed it, and the parts
 * count only if they cover every slot exactly once. So a move can delay a search, but cannot make it miss or repeat a key.
 */
import type { CallOutcome, ShardCall, ShardsView } from "./shards-view.ts";
import type { SlotOwnership } from "../../engine/shards/shard-state.ts";
import {
  countSlots,
  isSlotRanges,
  joinSlots,
  SLOT_COUNT,
  type SlotRanges,
} from "../../engine/shards/slots.ts";
import { eventLoop } from "../../platform/os/event-loop.ts";
import { UNAVAILABLE } from "./failure-reasons.ts";

/** How long a query is repeated. That outlasts a shard's failover and the pause of a move. */
export const QUERY_RETRY_MS = 5000;
const RETRY_DELAY_MS_MIN = 5;
const RETRY_DELAY_MS_MAX = 250;

export interface QueryPorts {
  readonly shards: Pick<ShardsView, "slots" | "calls">;
  /** Runs `run` once after `delayMs`, and returns the function that cancels it. */
  after(delayMs: number, run: () => void): () => void;
  /** By default `QUERY_RETRY_MS`. */
  readonly retryMs?: number;
}

export interface ShardPart {
  readonly shardId: number;
  readonly owned: SlotRanges;
  readonly body: unknown;
}

/** The parts are in the order of their shards' IDs. A shard without slots may be absent. */
export type QueryOutcome =
  | { readonly ok: true; readonly parts: readonly ShardPart[] }
  | { readonly ok: false; readonly errorText: string };

/** Builds the ports with real timers. */
export function queryPorts(shards: QueryPorts["shards"]): QueryPorts {
  return {
    shards,
    after: (delayMs, run) => {
      const timer = eventLoop.after(delayMs, run);
      return () => timer.close();
    },
  };
}

/**
 * Builds a shard's reply. Call it in the synchronous step that computed `body`, which must leave out keys of slots that
 * the shard does not own.
 */
export function shardPart(slots: SlotOwnership, body: unknown): CallOutcome {
  const { record } = slots;
  const owned = record === null || record.repair?.isRestored === true ? [] : record.owned;
  return { ok: true, body: { owned, body } };
}

/**
 * Only in a sharded cluster, and only for requests that may be repeated. `done` is called exactly once, and never before this returns.
 * A shard's own refusal, such as `NOPERM`, is passed on unchanged. Any other error begins with `CLUSTERDOWN`.
 */
export function queryAllShards(
  ports: QueryPorts,
  call: ShardCall,
  done: (outcome: QueryOutcome) => void,
): void {
  const parts = new Map<number, ShardPart>();
  let delayMs = RETRY_DELAY_MS_MIN;
  let isLastRound = false;
  let isDone = false;
  const cancelDeadline = ports.after(ports.retryMs ?? QUERY_RETRY_MS, () => (isLastRound = true));

  const finish = (outcome: QueryOutcome): void => {
    isDone = true;
    cancelDeadline();
    done(outcome);
  };

  const retry = (errorText: string): void => {
    if (isLastRound) return finish({ ok: false, errorText });
    ports.after(delayMs, round);
    delayMs = Math.min(2 * delayMs, RETRY_DELAY_MS_MAX);
  };

  function round(): void {
    const { slots, calls } = ports.shards;
    const { shards, moves } = slots.record!.map;
    const mayOwn = (id: number, owned: SlotRanges): boolean =>
      owned.length > 0 || moves.some(({ to }) => to === id);
    const candidates = shards.filter((shard) => mayOwn(shard.id, shard.slots));
    const absent = candidates.find(({ clusterId }) => clusterId === null);
    let failure = absent === undefined ? null : missing(absent.id, "it has not joined");
    const asked = candidates.filter(({ id, clusterId }) => clusterId !== null && !parts.has(id));
    let waitingCount = asked.length;

    const endRound = (): void => {
      // While a shard is unavailable, the others need not repeat their work.
      if (failure !== null) return retry(failure);
      parts.clear();
      retry("CLUSTERDOWN the shards do not agree on their slots because of a move; try again");
    };

    for (const { id } of asked) {
      calls.call(id, call, (outcome) => {
        if (isDone) return;
        if (outcome.ok) {
          const part = readPart(id, outcome.body);
          if (part === null) failure = missing(id, "its reply is malformed");
          else parts.set(id, part);
        } else if (UNAVAILABLE.test(outcome.errorText)) {
          failure = missing(id, outcome.errorText.replace(UNAVAILABLE, ""));
        } else return finish({ ok: false, errorText: outcome.errorText });
        const all = [...parts.values()].toSorted((one, other) => one.shardId - other.shardId);
        if (coversEverySlotOnce(all)) finish({ ok: true, parts: all });
        else if (--waitingCount === 0) endRound();
      });
    }
    if (asked.length === 0) endRound();
  }

  round();
}

export function coversEverySlotOnce(parts: readonly { readonly owned: SlotRanges }[]): boolean {
  const sets = parts.map(({ owned }) => owned);
  return countSlots(sets.flat()) === SLOT_COUNT && countSlots(joinSlots(...sets)) === SLOT_COUNT;
}

function missing(shardId: number, reason: string): string {
  return `CLUSTERDOWN shard ${shardId} is unavailable, so the result would be incomplete: ${reason}`;
}

function readPart(shardId: number, reply: unknown): ShardPart | null {
  const { owned, body } = (reply ?? {}) as Partial<ShardPart>;
  return isSlotRanges(owned) ? { shardId, owned, body } : null;
}
