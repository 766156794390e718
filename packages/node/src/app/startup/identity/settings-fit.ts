/** Checks that the peer settings match the cluster in the data directory. */
import { hasPeersOrSeeds } from "../../../config/founders.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { Genesis } from "../../../engine/membership/member.ts";
import { StartError } from "../errors.ts";

export interface StartingNode {
  readonly config: Pick<NodeConfig, "dataDir" | "peers" | "seeds" | "seedsFile">;
  readonly hasPeerCertificates: boolean;
  readonly nodeId: string;
  readonly genesis: Genesis;
}

export interface Recovered {
  /** This node is the only member in the log's configuration. */
  readonly isAlone: boolean;
  readonly isRestored: boolean;
}

/**
 * Runs before the log is read. The first links go to the founding members, and links need certificates. @throws
 * StartError WRONG_CLUSTER
 */
export function checkGenesisFits(node: StartingNode): void {
  if (!node.hasPeerCertificates) requirePeerSettings(node);
}

/**
 * Runs after the log is read. Rejects `peers` and `seeds` for a cluster that has only ever had one node, because it
 * would serve different data than those peers. A restored node, or the last member of a larger cluster, may have these
 * settings: the other nodes join it with empty disks. @throws StartError WRONG_CLUSTER
 */
export function checkRecoveredFits(node: StartingNode, { isAlone, isRestored }: Recovered): void {
  if (isAlone) {
    if (isFoundedAlone(node) && !isRestored) rejectPeerSettings(node);
    return;
  }
  requirePeerSettings(node);
  if (node.hasPeerCertificates) return;
  throw new StartError(
    "WRONG_CLUSTER",
    `${node.config.dataDir} holds a node of a cluster that others have joined, and there are no certificates for the links ` +
      "to them. Set the peer-tls files",
  );
}

/** A node that founded its cluster alone needs no peer settings, even after others have joined. */
function requirePeerSettings(node: StartingNode): void {
  const { config, genesis } = node;
  if (hasPeersOrSeeds(config) || isFoundedAlone(node)) return;
  throw new StartError(
    "WRONG_CLUSTER",
    `${config.dataDir} holds a node of the cluster of ${namesOf(genesis.members)}, but neither peers nor seeds are set. Set one of them ` +
      "and the peer-tls files, or use another data directory (dir) for a cluster of one",
  );
}

function rejectPeerSettings({ config }: StartingNode): void {
  if (!hasPeersOrSeeds(config)) return;
  const { peers } = config;
  const [setting, others] =
    peers.length > 0 ? ["peers", `peers names ${namesOf(peers)}`] : ["seeds", "seeds are set"];
  throw new StartError(
    "WRONG_CLUSTER",
    `${config.dataDir} holds a cluster of one, but ${others}. Leave ${setting} out, and let ` +
      "them join it (ferrite member add), or use another data directory (dir) to form a cluster with them",
  );
}

function isFoundedAlone({ genesis, nodeId }: StartingNode): boolean {
  return genesis.members.every((member) => member.id === nodeId);
}

function namesOf(list: readonly { readonly name: string }[]): string {
  return list.map(({ name }) => name).join(", ");
}
