/** Reads the cluster-wide settings as applied on this node, and proposes changes. */
import type { AgreedSettings } from "../agreed-settings.ts";
import type { DefaultConsistency } from "../arguments/consistency-levels.ts";

export type AgreedChange = readonly [field: keyof AgreedSettings, text: string];

export interface ClusterSettingsView {
  readonly current: AgreedSettings;
  /** The read consistency of nodes that do not set their own. */
  readonly defaultConsistency: DefaultConsistency;
  /**
   * Proposes the changes atomically. `done` is called once: with null when this node has applied them, or with an error
   * text. `actorId` is the requesting user.
   */
  propose(
    changes: readonly AgreedChange[],
    actorId: number,
    done: (errorText: string | null) => void,
  ): void;
}
