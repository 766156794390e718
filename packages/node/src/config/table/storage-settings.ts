/** The settings of the Raft log and snapshots. */
import { bytes, yesNo } from "../kinds/value-kinds.ts";
import { MEBIBYTE, GIBIBYTE, TEBIBYTE, settingGroup } from "./setting.ts";

export const STORAGE_SETTINGS = settingGroup("storage", {
  logSegmentBytes: {
    name: "log-segment-bytes",
    kind: bytes({ min: MEBIBYTE, max: GIBIBYTE }),
    defaultText: "64mb",
    about:
      "Size of one Raft log segment. Its space is preallocated. The first segment is at most 4 " +
      "MiB, and each later one is at most twice as large as the previous one.",
  },
  repairDamagedDisk: {
    name: "repair-damaged-disk",
    kind: yesNo,
    defaultText: "yes",
    about:
      "Whether a node that finds corruption in its log or snapshots quarantines the corrupt " +
      "files and fetches the missing data from other nodes. With no, it refuses to start. A " +
      "single node never starts if acknowledged writes are missing.",
  },
  snapshotLogBytes: {
    name: "snapshot-log-bytes",
    kind: bytes({ min: 64 * 1024, max: TEBIBYTE }),
    defaultText: "64mb",
    about:
      "Bytes of Raft log after which a snapshot is taken, or the size of the last snapshot if " +
      "that is larger. The cold values that writes read count too, because a restart reads them again. " +
      "Members stagger their snapshots, so the first one may come earlier.",
  },
  logCacheBytesMax: {
    name: "log-cache-bytes",
    kind: bytes({ min: MEBIBYTE, max: 64 * GIBIBYTE }),
    defaultText: "64mb",
    about:
      "Amount of the Raft log cached in memory. A follower that lags further behind is served " +
      "from the leader's disk.",
  },
  replBacklogBytes: {
    name: "repl-backlog-size",
    kind: bytes({ min: 1, max: 64 * GIBIBYTE }),
    defaultText: "64mb",
    about:
      "Amount of the replication stream that each node keeps in memory, so that a Redis replica " +
      "can resume without a full copy. It is used only while the cluster has such replicas.",
    live: true,
  },
});
