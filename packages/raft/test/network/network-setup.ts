/** The options and result of a random network run. */
import type { DriverBug } from "../harness/test-node.ts";

export interface NetworkSetup {
  readonly seed: number;
  readonly nodes: number;
  readonly steps: number;
  readonly driverBug?: DriverBug;
  readonly membershipChanges?: boolean;
  /** Corrupts the logs of stopped nodes, never of more than a minority. */
  readonly damage?: boolean;
  /**
   * Leaders always request leases, and lease freshness is checked. One node's clock runs a tenth slower, the most that
   * leases tolerate.
   */
  readonly leases?: boolean;
  /** Makes this run an election storm, which otherwise happens in one run of four. */
  readonly storm?: boolean;
}

export interface Outcome {
  readonly commitIndex: number;
  readonly term: number;
  readonly readsConfirmed: number;
  readonly snapshotsInstalled: number;
  readonly logsDamaged: number;
  readonly leasesSeen: number;
}
