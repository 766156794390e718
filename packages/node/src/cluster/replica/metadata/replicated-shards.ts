/** Connects cluster/shards/ to this group's log. It proposes shard writes and reports changes of the group's shard state. */
import type { ShardActor, ShardRecord } from "../../../engine/shards/shard-state.ts";
import { NODE_ACTOR_ID } from "../../../engine/state-machine/batch.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { WriteClient } from "../../../engine/state-machine/write-client.ts";
import { InternalClient, type InternalOutcome } from "../context/internal-client.ts";

export interface ReplicatedShardsPorts {
  machine(): StateMachine;
  submit(bytes: Buffer, userId: number, client: WriteClient, aclRevision?: number): string | null;
  expectLongWrite(): void;
  /** Checks every blocked read again. */
  wakeReads(): void;
}

export class ReplicatedShards {
  /** Called when the shard state has changed, never during apply. */
  onChanged: () => void = () => undefined;
  readonly #ports: ReplicatedShardsPorts;
  #reported: ShardRecord | null = null;

  constructor(ports: ReplicatedShardsPorts) {
    this.#ports = ports;
  }

  /** Without an actor, the node itself writes. `done` may run inside apply, or before this returns. */
  propose(
    record: Buffer,
    actor: ShardActor | null,
    done: (outcome: InternalOutcome) => void,
  ): void {
    const userId = actor?.userId ?? NODE_ACTOR_ID;
    const errorText = this.#ports.submit(
      record,
      userId,
      new InternalClient(done),
      actor?.aclRevision,
    );
    if (errorText !== null) done({ ok: false, errorText });
    // Clients of every member may wait for this write, so all members should learn of its commit at once.
    else this.#ports.expectLongWrite();
  }

  stateAdvanced(): void {
    const { record } = this.#ports.machine().shards;
    if (record === this.#reported) return;
    const haveSlotsChanged = record?.owned !== this.#reported?.owned;
    this.#reported = record;
    this.onChanged();
    if (haveSlotsChanged) this.#ports.wakeReads();
  }
}
