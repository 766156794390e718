/** The settings of reads and writes: what a client may rely on: a part of the table in schema.ts. */
import {
  CONSISTENCY_LEVELS,
  READ_BOUND_MS_MAX,
  READ_BOUND_MS_MIN,
} from "../../engine/commands/arguments/consistency-levels.ts";
import { bytes, choice, integer, yesNo } from "../kinds/value-kinds.ts";
import type { SettingValues } from "../setting-values.ts";
import type { Setting } from "./setting.ts";

const HOUR_MS = 3_600_000;
const MEBIBYTE = 1024 ** 2;
const GIBIBYTE = 1024 ** 3;

type ReadWriteField =
  | "readConsistency"
  | "readBoundMs"
  | "leaseReads"
  | "replicaServeStaleData"
  | "replicaMaxStalenessMs"
  | "proposalTimeoutMs"
  | "proposalQueueBytesMax";

export const READ_WRITE_SETTINGS: {
  readonly [Field in ReadWriteField]: Setting<SettingValues[Field]>;
} = {
  readConsistency: {
    name: "read-consistency",
    group: "reads and writes",
    kind: choice(CONSISTENCY_LEVELS),
    defaultText: "session",
    about:
      "What reads promise unless a connection asks for something else. session: your own writes, and never backwards on one connection. linearizable: nothing older than the moment of the call. lease: the same, and without asking the other nodes where the leader holds a lease (lease-reads). bounded: nothing older than read-bound-ms. local: whatever this node has, as long as it knows who may ask (acl-max-staleness-ms).",
    live: true,
    common: true,
  },
  readBoundMs: {
    name: "read-bound-ms",
    group: "reads and writes",
    kind: integer({ min: READ_BOUND_MS_MIN, max: READ_BOUND_MS_MAX }),
    defaultText: "1000",
    about:
      "How old a read of level bounded may be, in ms: a node that knows its data to be newer answers at once, another asks the leader first.",
    live: true,
  },
  leaseReads: {
    name: "lease-reads",
    group: "reads and writes",
    kind: yesNo,
    defaultText: "no",
    about:
      "Whether nodes promise a leader to elect nobody else for an election timeout, so that it may answer reads of level lease without asking them. Relies on clocks: they may differ in speed by a tenth, and jump by a tenth of the election timeout. While such reads are made, a leader that dies is replaced after the election timeout, not before. The same on all nodes, election-timeout-ms too; without it such reads ask the leader.",
  },
  replicaServeStaleData: {
    name: "replica-serve-stale-data",
    alsoNamed: ["slave-serve-stale-data"],
    group: "reads and writes",
    kind: yesNo,
    defaultText: "yes",
    about:
      "Whether a node that has lost its leader goes on answering reads, until acl-max-staleness-ms is over: then it honours nobody.",
  },
  replicaMaxStalenessMs: {
    name: "replica-max-staleness-ms",
    group: "reads and writes",
    kind: integer({ min: 0, max: 24 * HOUR_MS }),
    defaultText: "10000",
    about:
      "Without a leader for longer than this, reads are refused when replica-serve-stale-data is no.",
  },
  proposalTimeoutMs: {
    name: "proposal-timeout-ms",
    group: "reads and writes",
    kind: integer({ min: 100, max: HOUR_MS }),
    defaultText: "10000",
    about: "A write without an outcome by then is answered with an error.",
  },
  proposalQueueBytesMax: {
    name: "proposal-queue-bytes",
    group: "reads and writes",
    kind: bytes({ min: MEBIBYTE, max: 16 * GIBIBYTE }),
    defaultText: "64mb",
    about:
      "Writes of this node that are on their way; beyond it new ones are refused. Pipelines are slowed down at half of it, and keep one write or 64 KiB each: make it twice what all clients of a node send in one write each.",
  },
};
