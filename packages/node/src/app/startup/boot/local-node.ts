/** The first stage of a start. `JoinedNode`, `RunningNode` and `ServingNode` each add the components of one more stage. */
import type { FileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeCertificates } from "./node-certificates.ts";
import type { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { GenesisOwner } from "../identity/genesis-file.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { NodeShutdown, Parts } from "../shutdown/node-shutdown.ts";
import type { StartProgress } from "./start-progress.ts";
import type { Draining } from "../shutdown/draining.ts";
import type { Settings } from "../../../config/settings.ts";

/** What a node has before it knows its cluster. */
export interface LocalNode {
  /** The configuration at the start. `settings` has the current one. */
  readonly config: NodeConfig;
  readonly settings: Settings;
  /** The open file limit, or null if it is unknown. */
  readonly openFiles: number | null;
  readonly fileSystem: FileSystem;
  readonly logger: Logger;
  /** Aborts the wait for other nodes or for an operator. */
  readonly signal: AbortSignal | undefined;
  readonly progress: StartProgress;
  /** Every component that must be closed is added here. */
  readonly parts: Parts;
  readonly certificates: NodeCertificates;
  readonly identity: GenesisOwner;
  /** Increases at every start. */
  readonly incarnation: number;
  readonly table: CommandTable;
  readonly draining: Draining;
  readonly ending: NodeShutdown;
}
