/**
 * Delays a repair until the group that a restored or recovered one replaces has stopped serving. The former group may be
 * only isolated, and it serves for the staleness limit after a majority of the shards has last confirmed it.
 */
import type { GroupReport } from "../../engine/shards/map-changes.ts";
import { silentShards } from "../../engine/shards/repair.ts";
import { shardOf } from "../../engine/shards/slot-map.ts";
import { spreadChange } from "./change-spreading.ts";
import { ShardComponent } from "./shard-node.ts";

/** With fewer shards, the first one is a majority by itself, so waiting would not stop its former group. */
const SHARDS_TO_OUTVOTE_FIRST = 3;

export class FormerGroups extends ShardComponent {
  /** By the ID of a shard that has joined a repair, when this node lets that repair continue. */
  readonly #waits = new Map<number, { readonly repairId: string; endMs: number }>();

  /** Whether a group that replaces another one must still wait for its first copy of the shared state. */
  delaysJoin(shardId: number): boolean {
    const node = this.node;
    if (node.record!.repair?.isRestored === true) return false;
    return this.#isWaiting(shardId, (begin) => spreadChange(this.node, begin, shardId));
  }

  /** A report with claims proves that its shard no longer confirms the former first shard. The claims count only later. */
  withoutEarlyClaims(group: GroupReport): GroupReport {
    const { status } = group;
    const { map, repair } = this.node.record!;
    const isEarly =
      status?.isRestored === false &&
      status.claims !== null &&
      repair?.isRestored === true &&
      map.shards.length >= SHARDS_TO_OUTVOTE_FIRST &&
      this.#isWaiting(group.id, (begin) => begin());
    return isEarly ? { ...group, status: { ...status, claims: null } } : group;
  }

  /** Prevents an operator from giving up a shard that is only being delayed. */
  repairRefusal(): string | null {
    const node = this.node;
    const map = node.linkedRecord?.map;
    const nowMs = node.ports.monotonicMs();
    const delayed = (map === undefined ? [] : silentShards(map)).find(
      ({ id, repair }) =>
        repair!.hasRejoined &&
        (this.node.isInContact(id) || nowMs < (this.#waits.get(id)?.endMs ?? -Infinity)),
    );
    return delayed === undefined
      ? null
      : `ERR shard ${delayed.id} has joined and is about to report its slots; nothing was changed`;
  }

  /** The first call for a repair runs `prepare`, and the wait begins when that calls back. */
  #isWaiting(shardId: number, prepare: (begin: () => void) => void): boolean {
    const node = this.node;
    const repair = shardOf(node.record!.map, shardId)?.repair;
    const isAwaited = repair?.hasRejoined === true && repair.claims === null;
    if (!isAwaited || node.isolationRule !== "majority") return false;
    if (this.#waits.get(shardId)?.repairId !== repair.id) {
      const wait = { repairId: repair.id, endMs: Infinity };
      this.#waits.set(shardId, wait);
      prepare(() => (wait.endMs = node.ports.monotonicMs() + node.replica.access.staleAfterMs));
    }
    return node.ports.monotonicMs() < this.#waits.get(shardId)!.endMs;
  }
}
