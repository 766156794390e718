/** Decides when the first shard may acknowledge a change of the shared state. DESIGN.md has the safety argument. */
import { copyHolders } from "../../engine/commands/shared-level.ts";
import { incompleteText } from "./shards-view.ts";
import { isMajority, FIRST_SHARD, type Shard } from "../../engine/shards/slot-map.ts";
import type { Confirmation } from "../replica/users/freshness.ts";
import { STOPPED_BEFORE_SETTLED } from "../replica/users/users-access.ts";
import type { ShardNode } from "./shard-node.ts";
import { Request } from "./shard-requests.ts";

/** The timeout of one request that asks another shard to fetch a change. The next member is then asked. */
const SETTLE_TIMEOUT_MS = 3000;
export const SETTLE_CALL = { kind: Request.Settle, body: null, timeoutMs: SETTLE_TIMEOUT_MS };
const SETTLE_RETRY_MS = 50;
/** How long a change waits for a shard that may serve without it. It covers an election, or one member that does not reply. */
export const INCOMPLETE_AFTER_MS = 5000;
/** The same wait for a shard that is already known to be out of contact, in case it has just returned. */
export const OUT_OF_CONTACT_WAIT_MS = 1000;

/**
 * Asks the other shards to fetch the shared state. Calls `done(null)` when each has it or can no longer serve without it,
 * and otherwise with an error that names the shards that may.
 */
export function spreadChange(node: ShardNode, done: Confirmation, exceptId?: number): void {
  const { ports, calls } = node;
  const map = node.linkedRecord?.map;
  const others = (map === undefined ? [] : copyHolders(map)).filter(({ id }) => id !== exceptId);
  if (map === undefined || others.length === 0) return done(null);
  const startMs = ports.monotonicMs();
  const needsMajority = node.isolationRule === "majority";
  const holders = [FIRST_SHARD];
  let lacking = others.map((shard) => ({
    id: shard.id,
    stops: stopsWhenIsolated(node, shard),
    waitMs: node.isInContact(shard.id) ? INCOMPLETE_AFTER_MS : OUT_OF_CONTACT_WAIT_MS,
  }));
  /** From this time on, a shard that follows the rule cannot serve without the change. */
  let stoppedAtMs: number | null = null;
  let cancelTimer = (): void => undefined;
  let isOver = false;
  const finish = (errorText: string | null): void => {
    isOver = true;
    cancelTimer();
    done(errorText);
  };
  const check = (): void => {
    const nowMs = ports.monotonicMs();
    if (!needsMajority || isMajority(map, holders)) {
      stoppedAtMs ??= nowMs + node.replica.access.staleAfterMs;
    }
    const deadlines = lacking.map(
      ({ stops, waitMs }) => (stops ? stoppedAtMs : null) ?? startMs + waitMs,
    );
    const leftMs = Math.max(...deadlines) - nowMs;
    cancelTimer();
    // A timer can fire early, so the time is checked again.
    if (leftMs > 0) cancelTimer = ports.after(Math.ceil(leftMs), check);
    else {
      const serving = lacking.filter(({ stops }) => !stops || stoppedAtMs === null);
      finish(serving.length === 0 ? null : incompleteText(serving.map(({ id }) => id)));
    }
  };
  const ask = (shardId: number): void => {
    if (isOver) return;
    if (node.isStopped) return finish(STOPPED_BEFORE_SETTLED);
    return calls.call(shardId, SETTLE_CALL, ({ ok }) => {
      if (isOver) return;
      if (!ok) return void ports.after(SETTLE_RETRY_MS, () => ask(shardId));
      holders.push(shardId);
      lacking = lacking.filter(({ id }) => id !== shardId);
      return check();
    });
  };
  check();
  for (const { id } of others) ports.defer(() => ask(id));
  return undefined;
}

/** Whether the shard is known to follow the current rule, and that rule stops it once it is isolated for the staleness limit. */
function stopsWhenIsolated(node: ShardNode, { clusterId, level }: Shard): boolean {
  if (clusterId === null || node.isolationRule === "serve") return false;
  // A shard without a level has never received the setting.
  return level === undefined || (node.record!.strictRule?.confirmed.includes(clusterId) ?? true);
}
