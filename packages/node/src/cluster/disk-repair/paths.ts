/** The paths of the log, snapshots, votes and repair note in a data directory. */
import type { AtRestKeys, RepairPaths } from "@ferrite/storage";
import { placesIn } from "../../security/encryption-at-rest/node-disk.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { isLink } from "../../platform/files/index.ts";
import type { RenewalPaths } from "./renewal.ts";

export function repairPaths(node: {
  readonly dataDir: string;
  readonly clusterId: string;
  readonly logSegmentBytes: number;
  readonly encryption: AtRestKeys | null;
}): RepairPaths {
  const { dataDir, clusterId, encryption } = node;
  const { logDirectory, snapshotDirectory } = placesIn(dataDir);
  const owner = { clusterId, groupId: 0, encryption };
  return {
    log: {
      ...owner,
      directory: logDirectory,
      voteFile: `${dataDir}/votes`,
      segmentBytes: node.logSegmentBytes,
    },
    snapshots: { ...owner, directory: snapshotDirectory },
    notePath: `${dataDir}/repair`,
  };
}

/** The paths that a renewal quarantines. Their contents are not read, so the cluster ID and keys do not matter. */
export function renewalPaths(config: NodeConfig): RenewalPaths {
  const { dataDir } = config;
  const aclFile = config.aclFile ?? `${dataDir}/acl.conf`;
  return {
    ...repairPaths({ ...config, clusterId: "", encryption: null }),
    dataDirectory: dataDir,
    aclFile: isLink(aclFile) ? null : aclFile,
  };
}
