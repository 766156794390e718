/** The settings of what is on disk: a part of the table in schema.ts. */
import { bytes, yesNo } from "../kinds/value-kinds.ts";
import type { SettingValues } from "../setting-values.ts";
import type { Setting } from "./setting.ts";

const MEBIBYTE = 1024 ** 2;
const GIBIBYTE = 1024 ** 3;
const TEBIBYTE = 1024 ** 4;

type StorageField =
  | "logSegmentBytes"
  | "repairDamagedDisk"
  | "snapshotLogBytes"
  | "logCacheBytesMax";

export const STORAGE_SETTINGS: {
  readonly [Field in StorageField]: Setting<SettingValues[Field]>;
} = {
  logSegmentBytes: {
    name: "log-segment-bytes",
    group: "storage",
    kind: bytes({ min: MEBIBYTE, max: GIBIBYTE }),
    defaultText: "64mb",
    about:
      "Size of one log file. Space for it is reserved when it is begun. The first one has at most 4 MiB, and each is at most twice as large as the one before.",
  },
  repairDamagedDisk: {
    name: "repair-damaged-disk",
    group: "storage",
    kind: yesNo,
    defaultText: "yes",
    about:
      "Whether a node that finds its log or its snapshots damaged takes the damaged files out of use and has the others send what is missing. No: it does not start. A node alone never starts without all that it has acknowledged.",
  },
  snapshotLogBytes: {
    name: "snapshot-log-bytes",
    group: "storage",
    kind: bytes({ min: 64 * 1024, max: TEBIBYTE }),
    defaultText: "64mb",
    about:
      "Bytes of log after which the next snapshot is begun at the latest, or as many as the last snapshot has if that is more. The members of a cluster take theirs in turn, so that the first may come earlier.",
  },
  logCacheBytesMax: {
    name: "log-cache-bytes",
    group: "storage",
    kind: bytes({ min: MEBIBYTE, max: 64 * GIBIBYTE }),
    defaultText: "64mb",
    about:
      "Log entries kept in memory. A node that lags further is sent them from the leader's disk.",
  },
};
