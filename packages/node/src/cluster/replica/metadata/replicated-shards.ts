/** Connects cluster/shards/ to this group's log. It proposes shard writes and reports changes of the group's shard state. */
import type { ShardActor, ShardRecord } from "../../../engine/shards/shard-state.ts";
import type { InternalOutcome } from "../context/internal-client.ts";
import { ReplicaPart, type ReplicaContext } from "../context/context.ts";
import type { AwaitedReads } from "../../../engine/state-machine/key-changes.ts";

interface ShardsContext extends ReplicaContext {
  readonly proposals: { expectLongWrite(): void };
  readonly blockedReads: AwaitedReads;
}

export class ReplicatedShards extends ReplicaPart<ShardsContext> {
  /** Called when the shard state has changed, never during apply. */
  onChanged: () => void = () => undefined;
  #reported: ShardRecord | null = null;

  /** Without an actor, the node itself writes. `done` may run inside apply, or before this returns. */
  propose(
    record: Buffer,
    actor: ShardActor | null,
    done: (outcome: InternalOutcome) => void,
  ): void {
    const isAccepted = this.replica.propose(record, done, actor ?? undefined);
    // Clients of every member may wait for this write, so all members should learn of its commit at once.
    if (isAccepted) this.replica.proposals.expectLongWrite();
  }

  stateAdvanced(): void {
    const { record } = this.replica.machine.shards;
    if (record === this.#reported) return;
    const haveSlotsChanged = record?.owned !== this.#reported?.owned;
    this.#reported = record;
    this.onChanged();
    if (!haveSlotsChanged) return;
    this.replica.blockedReads.allChanged();
    this.replica.blockedReads.serve(null);
  }
}
