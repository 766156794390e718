/** This node's view of the cluster-wide settings, which it changes through internal writes. */
import {
  defaultAgreedSettings,
  levelOfField,
  settingsWords,
  type AgreedSettings,
} from "../../../engine/commands/agreed-settings.ts";
import type { DefaultConsistency } from "../../../engine/commands/arguments/consistency-levels.ts";
import { FEATURE_LEVEL_MIN, LEVEL_0_1 } from "../../../engine/feature-level.ts";
import { NODE_ACTOR_ID } from "../../../engine/state-machine/batch.ts";
import type { ClusterSettings } from "../../../engine/state-machine/cluster-settings.ts";
import {
  encodeInternalWrite,
  InternalWrite,
} from "../../../engine/state-machine/internal-writes.ts";
import { ReplicaPart } from "../context/context.ts";
import { errorOf } from "../context/internal-client.ts";

export type AgreedChange = readonly [field: keyof AgreedSettings, text: string];

const NEW_CLUSTER: AgreedSettings = defaultAgreedSettings();

export class ReplicatedSettings extends ReplicaPart {
  get current(): AgreedSettings {
    return this.replica.machine.settings.current;
  }

  get quotas(): ClusterSettings["quotas"] {
    return this.replica.machine.settings.quotas;
  }

  /** A new cluster can serve with a quorum, but it has no settings until all its members have connected. */
  get defaultConsistency(): DefaultConsistency {
    const { settings, members } = this.replica.machine;
    const isForming = members.level === FEATURE_LEVEL_MIN;
    return (isForming ? NEW_CLUSTER : settings.current).defaultReadConsistency;
  }

  get replacedSession(): ClusterSettings["replacedSession"] {
    return this.replica.machine.settings.replacedSession;
  }

  /** Whether the cluster supports cluster-wide settings but has not committed any yet. */
  get isOpen(): boolean {
    const { settings, members } = this.replica.machine;
    return !members.awaitsRaise && settings.revision === 0;
  }

  /**
   * Proposes the changes atomically. `done` is called once: with null when this node has applied them, or with an error
   * text. `actorId` is the requesting user.
   */
  propose(
    changes: readonly AgreedChange[],
    actorId: number,
    done: (errorText: string | null) => void,
  ): void {
    const { level } = this.replica.machine.members;
    const needed = Math.max(LEVEL_0_1, ...changes.map(([field]) => levelOfField(field)));
    if (level < needed) {
      return done(
        `REFUSED the cluster is at feature level ${level}, and this setting needs level ` +
          `${needed}: the level rises when every member runs a version that supports it and is ` +
          "connected to the leader",
      );
    }
    this.#write(InternalWrite.ChangeSettings, changes, actorId, done);
  }

  /** Proposes this node's configured values as the initial settings of a new cluster. */
  begin(changes: readonly AgreedChange[], done: (errorText: string | null) => void): void {
    const { level } = this.replica.machine.members;
    const known = changes.filter(([field]) => levelOfField(field) <= level);
    this.#write(InternalWrite.FirstSettings, known, NODE_ACTOR_ID, done);
  }

  #write(
    name: InternalWrite,
    changes: readonly AgreedChange[],
    actorId: number,
    done: (errorText: string | null) => void,
  ): void {
    const record = encodeInternalWrite(name, settingsWords(changes));
    this.replica.propose(record, (outcome) => done(errorOf(outcome)), { userId: actorId });
  }
}
