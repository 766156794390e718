/** Nodes of several shards whose calls reach each other in memory. Slots are divided evenly. */
import { NO_SHARDS } from "../../../src/cluster/shards/shards-view.ts";
import type {
  CallHandler,
  ShardCalls,
  ShardsView,
} from "../../../src/cluster/shards/shards-view.ts";
import { ShardState, type ShardRecord } from "../../../src/engine/shards/shard-state.ts";
import type { ShardMember, SlotMap } from "../../../src/engine/shards/slot-map.ts";
import { SLOT_COUNT } from "../../../src/engine/shards/slots.ts";

export interface FakeShardNode extends ShardsView {
  readonly slots: ShardState;
  statusOf: ShardsView["statusOf"];
  change: ShardsView["change"];
  update(changes: Partial<ShardRecord>): void;
}

/** A name is the shard's letter and a digit: `a1` is in shard 0. Its ID is its name, and `b2` has port 7012. */
export function memberNamed(name: string): ShardMember {
  const port = 7000 + 10 * shardIdOf(name) + Number(name[1]);
  return { id: name, name, peerAddress: `peer:${port}`, clientAddress: `host:${port}` };
}

export function shardIdOf(name: string): number {
  return name.codePointAt(0)! - "a".codePointAt(0)!;
}

export class FakeShards {
  readonly map: SlotMap;
  /** Calls from and to these nodes fail. */
  readonly dead: Set<string> = new Set();
  /** Calls to these nodes never get a response. */
  readonly stalled: Set<string> = new Set();
  callCount = 0;
  readonly #handlers = new Map<string, CallHandler>();

  constructor(names: readonly string[]) {
    const groups = [...Map.groupBy(names, shardIdOf)];
    const edge = (id: number): number => Math.floor((id * SLOT_COUNT) / groups.length);
    const shards = groups.map(([id, members]) => ({
      id,
      clusterId: `c${id}`,
      members: members.map(memberNamed),
      membersIndex: 1,
      invited: [],
      slots: [[edge(id), edge(id + 1) - 1] as const],
      isLeaving: false,
    }));
    const plan = { moves: [], nextMoveId: 1, plannedSlots: 0, isCancelling: false, failure: null };
    this.map = { lineage: "c0", revision: 1, shards, declaredCount: 1, removed: [], ...plan };
  }

  node(name: string): FakeShardNode {
    const { id, slots: owned } = this.map.shards[shardIdOf(name)];
    const slots = new ShardState();
    const idle = { outgoing: null, incoming: null, cleanupIndex: 0, hiddenKeys: 0 };
    const { map } = this;
    slots.restore({ id, clusterId: `c${id}`, map, definitionsRevision: 0, owned, ...idle });
    const listeners = new Set<() => void>();
    return {
      ...NO_SHARDS,
      isSharded: true,
      slots,
      calls: this.#callsOf(name),
      onChanged: (listener) => {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
      update: (changes) => {
        slots.update(changes);
        for (const listener of listeners) listener();
      },
    };
  }

  #callsOf(name: string): ShardCalls {
    return {
      ...NO_SHARDS.calls,
      serve: (kind, handler) => void this.#handlers.set(`${name} ${kind}`, handler),
      callMember: (_shardId, to, { kind, body }, done) => {
        this.callCount++;
        if (this.stalled.has(to.name)) return;
        const handler = this.#handlers.get(`${to.name} ${kind}`);
        setTimeout(() => {
          if (handler === undefined || this.dead.has(to.name) || this.dead.has(name)) {
            done({ ok: false, errorText: "CLUSTERDOWN no link", isSent: false });
          } else handler(body, done, { shardId: shardIdOf(name), name });
        }, 1);
      },
    };
  }
}
