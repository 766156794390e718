/** The paths of the log, snapshots, cold values, votes and repair note in a data directory. */
import type { AtRestKeys, ColdFilesOptions, RepairPaths } from "@ferrite/storage";
import { placesIn } from "../../security/encryption-at-rest/node-disk.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { isLink } from "../../platform/files/index.ts";
import type { RenewalPaths } from "./renewal.ts";

export interface GroupPaths extends RepairPaths {
  readonly cold: ColdFilesOptions;
}

export function repairPaths(node: {
  readonly dataDir: string;
  readonly clusterId: string;
  readonly logSegmentBytes: number;
  readonly encryption: AtRestKeys | null;
}): GroupPaths {
  const { dataDir, clusterId, encryption } = node;
  const { logDirectory, snapshotDirectory, coldDirectory } = placesIn(dataDir);
  const owner = { clusterId, groupId: 0, encryption };
  return {
    log: {
      ...owner,
      directory: logDirectory,
      voteFile: `${dataDir}/votes`,
      segmentBytes: node.logSegmentBytes,
    },
    snapshots: { ...owner, directory: snapshotDirectory },
    cold: { ...owner, directory: coldDirectory },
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
