/** The cluster that a seed selects: its size, limits and disk speeds. */
import type { Genesis, ReplicaLimits } from "@ferrite/node/simulation";
import type { Prng } from "./prng.ts";
import type { DiskSpeed } from "./virtual-log-writer.ts";

export interface ClusterShape {
  readonly genesis: Genesis;
  readonly limits: Partial<ReplicaLimits> & { readonly aclMaxStalenessMs: number };
  /** Delay between a node's first input and the round that processes it along with any later input. */
  readonly roundAfterMs: number;
  /** Leaders crash soon after election. Figure 8 of the paper needs four crashes in a row. */
  readonly shortLivedLeaders: boolean;
  /** If false, a lagging follower cannot catch up while clients write. */
  readonly keepsUp: boolean;
  /** Whether at most four entries are in flight. With a slow disk, a follower then only just matches the clients' write rate. */
  readonly barelyKeepsUp: boolean;
  /** The next three flags enable continual membership changes, disk data loss and mixed versions. */
  readonly churns: boolean;
  readonly losesData: boolean;
  readonly mixesVersions: boolean;
  /** Maximum relative error of a monotonic clock's rate. */
  readonly clockDrift: number;
  /** Whether a follower may need one snapshot after another while clients write. */
  readonly chasesSnapshots: boolean;
}

/** Two clocks then differ by 1%, which leases and the ACL staleness bound must tolerate. */
const CLOCK_DRIFT_MAX = 0.005;

/** Mostly three nodes, where a quorum is lost most easily. */
const CLUSTER_SIZES = [3, 3, 3, 3, 3, 3, 5, 1];

/** Seven runs in ten have the default lease settings. */
const LEASE_SETTINGS: readonly Partial<ReplicaLimits>[] = [
  ...Array.from({ length: 7 }, () => ({})),
  { leaseReads: true },
  { leaseReads: true, followerLeaseMsMax: 0 },
  { leaseReads: false },
];

/** `forceShortLivedLeaders` forces short-lived leaders, for a canary that shows only with them. */
export function drawShape(prng: Prng, forceShortLivedLeaders: boolean): ClusterShape {
  const shortLivedLeaders = prng.chance(0.15) || forceShortLivedLeaders;
  const members = Array.from({ length: prng.pick(CLUSTER_SIZES) }, (_, index) => ({
    id: `00000000-0000-4000-8000-00000000000${index + 1}`,
    name: `node${index + 1}`,
    peerAddress: `10.0.0.${index + 1}:16379`,
    clientAddress: `10.0.0.${index + 1}:6379`,
  }));
  const electionTimeoutMs = shortLivedLeaders ? 150 : prng.pick([100, 150, 500]);
  const limits = {
    snapshotLogBytes: prng.pick([4 * 1024, 16 * 1024, 1024 * 1024]),
    logCacheBytesMax: prng.pick([2 * 1024, 16 * 1024, 1024 * 1024]),
    electionTimeoutMs,
    // Ticks are mostly coarse, so that a run spends fewer steps on idle time.
    tickMs: electionTimeoutMs >= 500 ? prng.pick([10, 50, 50]) : prng.pick([10, 25, 25]),
    heartbeatIntervalMs: prng.pick([25, 50, 50]),
    appendBytesMax: shortLivedLeaders ? 1 : prng.pick([1, 500, 1024 * 1024]),
    inflightMessagesMax: prng.pick([1, 4, 64]),
    aclMaxStalenessMs: prng.pick([1000, 3000, 10_000]),
    snapshotChunkBytes: prng.pick([300, 5000, 1024 * 1024]),
    ...prng.pick(LEASE_SETTINGS),
  };
  // Never both: three nodes cannot survive the removal of one voter and the loss of another's disk.
  const turbulence =
    shortLivedLeaders || members.length < 3 ? "none" : prng.pick(["none", "churn", "loss"]);
  return {
    genesis: { clusterId: "11111111-1111-4111-8111-111111111111", members },
    limits,
    shortLivedLeaders,
    roundAfterMs: prng.pick([0.01, 0.1, 0.4]),
    churns: turbulence === "churn",
    losesData: turbulence === "loss",
    mixesVersions: members.length > 1 && prng.chance(0.15),
    clockDrift: prng.pick([0, 0, 0.001, CLOCK_DRIFT_MAX]),
    // With one entry per round trip and sync, a lagging follower never catches up under load.
    keepsUp: limits.appendBytesMax > 1 || limits.inflightMessagesMax > 1,
    barelyKeepsUp: limits.appendBytesMax === 1 && limits.inflightMessagesMax === 4,
    // A transfer in small chunks can outlast the retention of the following log, so another snapshot is needed.
    chasesSnapshots: limits.snapshotChunkBytes < 1000 && limits.logCacheBytesMax < 1024 * 1024,
  };
}

export function diskSpeed(prng: Prng, { shortLivedLeaders }: ClusterShape): DiskSpeed {
  return {
    syncMs: { low: 0.2, high: shortLivedLeaders ? 0.5 : prng.pick([0.5, 5, 30]) },
    stepMs: prng.pick([0.05, 1, 20]),
  };
}
