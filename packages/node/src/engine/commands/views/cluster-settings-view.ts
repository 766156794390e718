/** The settings that the cluster has agreed on, as of what this node has applied, and how they are changed. */
import type { AgreedSettings } from "../agreed-settings.ts";
import type { DefaultConsistency } from "../arguments/consistency-levels.ts";

export type AgreedChange = readonly [field: keyof AgreedSettings, text: string];

export interface ClusterSettingsView {
  readonly current: AgreedSettings;
  /** The read consistency of nodes that do not set their own. */
  readonly defaultConsistency: DefaultConsistency;
  /**
   * Writes them to the log, all or none. `done` is called once: with null when this node has applied them, else with the error.
   * `actorId` is the id of the user that asks.
   */
  propose(
    changes: readonly AgreedChange[],
    actorId: number,
    done: (errorText: string | null) => void,
  ): void;
}
