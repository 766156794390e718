/** The settings of read consistency, leases and write limits. */
import {
  CONSISTENCY_LEVELS,
  READ_BOUND_MS_MAX,
  READ_BOUND_MS_MIN,
} from "../../engine/commands/arguments/consistency-levels.ts";
import { bytes, choice, integer, yesNo, yesNoAuto } from "../kinds/value-kinds.ts";
import { MEBIBYTE, GIBIBYTE, HOUR_MS, settingGroup } from "./setting.ts";

export const READ_WRITE_SETTINGS = settingGroup("reads and writes", {
  readConsistency: {
    name: "read-consistency",
    kind: choice([...CONSISTENCY_LEVELS, "auto"]),
    defaultText: "auto",
    about:
      "Read consistency of this node's connections, which each connection can override. auto: " +
      "the cluster's default-read-consistency, which CONFIG GET then shows. linearizable: a read " +
      "sees every write acknowledged before it began. lease: the same, but a node that holds a " +
      "lease does not contact the other nodes (lease-reads). session: a connection's first read " +
      "is linearizable; after that it sees its own writes and never goes back in time. bounded: " +
      "data is at most read-bound-ms old. local: whatever this node has, as long as its ACL " +
      "state is not stale (acl-max-staleness-ms).",
    live: true,
    common: true,
  },
  readBoundMs: {
    name: "read-bound-ms",
    kind: integer({ min: READ_BOUND_MS_MIN, max: READ_BOUND_MS_MAX }),
    defaultText: "1000",
    about:
      "Maximum staleness of a bounded read, in milliseconds. A node that knows its data is " +
      "fresh enough replies immediately; otherwise it checks with the leader first.",
    live: true,
  },
  leaseReads: {
    name: "lease-reads",
    kind: yesNoAuto,
    defaultText: "auto",
    about:
      "Whether this node uses leases to serve lease reads without contacting other nodes. auto: " +
      "it does while the cluster's default-read-consistency is lease, unless it is a learner; " +
      "CONFIG GET shows yes or no accordingly. Writes wait for every follower that holds a " +
      "lease, for about 270 ms if it fails, and a failover waits about 300 ms for the leader's " +
      "lease. Leases rely on clocks: their rates may differ by at most a tenth, and they may " +
      "jump by at most 30 ms. These times grow with election-timeout-ms, which should be the " +
      "same on all nodes. Without a lease, lease reads are confirmed through the leader.",
  },
  leaseDelayMsMax: {
    name: "lease-delay-max-ms",
    kind: integer({ min: 1, max: HOUR_MS }),
    defaultText: "5",
    about:
      "How long commits may regularly wait for a follower that holds a lease, in milliseconds " +
      "after a quorum has stored them. When this node is the leader, it suspends the lease of a " +
      "slower follower, which then confirms its reads with the leader.",
  },
  replicaServeStaleData: {
    name: "replica-serve-stale-data",
    alsoNamed: ["slave-serve-stale-data"],
    kind: yesNo,
    defaultText: "yes",
    about:
      "Whether a node keeps serving session reads on established connections after it loses " +
      "contact with the leader. After acl-max-staleness-ms it rejects them regardless of this setting.",
  },
  replicaMaxStalenessMs: {
    name: "replica-max-staleness-ms",
    kind: integer({ min: 0, max: 24 * HOUR_MS }),
    defaultText: "10000",
    about:
      "Time without a leader after which reads are rejected, if replica-serve-stale-data is no.",
  },
  proposalTimeoutMs: {
    name: "proposal-timeout-ms",
    kind: integer({ min: 100, max: HOUR_MS }),
    defaultText: "10000",
    about: "Time after which a write whose outcome is still unknown returns an error.",
  },
  proposalQueueBytesMax: {
    name: "proposal-queue-bytes",
    kind: bytes({ min: MEBIBYTE, max: 16 * GIBIBYTE }),
    defaultText: "64mb",
    about:
      "Maximum bytes of writes in flight through this node; further writes are rejected. " +
      "Pipelines are throttled at half of this limit, but each may keep one write or 64 KiB in " +
      "flight. Set it to twice the total size of one write from every client of the node.",
  },
});
