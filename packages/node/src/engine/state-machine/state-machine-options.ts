/** What a state machine is created with. */
import type { Configuration } from "@ferrite/raft";
import type { KeyspaceOptions } from "@ferrite/storage";
import type { Sha1 } from "../commands/digest.ts";
import type { Member } from "../membership/member.ts";
import type { CommandObserver } from "./apply-listener.ts";
import type { BudgetParts } from "./budget/budget.ts";
import type { AccessPorts } from "./write-check.ts";
import type { WriteLookup } from "./write-client.ts";

export interface StateMachineOptions {
  readonly observer?: CommandObserver;
  readonly commands: WriteLookup;
  /**
   * The keyspace's hash seed. It derives from the cluster ID, so that SCAN cursors are valid on every node. A cluster restored from a
   * backup keeps the seed of its first snapshot.
   */
  readonly hashSeed: number;
  /** The Raft configuration at index 0. */
  readonly configuration: Configuration;
  /** The members with which the cluster was bootstrapped. */
  readonly members: readonly Member[];
  readonly access: AccessPorts;
  readonly sha1: Sha1;
  /** The highest feature level that this node supports. Defaults to the highest that this version knows. */
  readonly supportedLevel?: number;
  /** See KeyspaceOptions. */
  readonly keyspaceChunksMax?: number | undefined;
  readonly useCounting?: KeyspaceOptions["useCounting"];
  readonly touchMemory?: KeyspaceOptions["touchMemory"];
  readonly coldValues?: KeyspaceOptions["coldValues"];
  readonly collectGarbage?: BudgetParts["collectGarbage"];
}
