/**
 * `genesis.json` lists the founding members of the cluster. It is written once, durably, before the first vote. A node
 * that joins later stores the same list without being in it, so the file also names its owner.
 */
import type { FileSystem } from "@ferrite/storage";
import { z } from "zod";
import type { Genesis, NodeIdentity } from "../../../engine/membership/member.ts";
import { readJsonFile, findStoredParts, writeJsonFile } from "./json-file.ts";
import { StartError } from "../errors.ts";
import { foundsAlone, hasPeersOrSeeds, type Membership } from "../../../config/founders.ts";
import type { NodeConfig } from "../../../config/node-config.ts";

/** What decides whether the peer settings match the cluster in the data directory. */
interface StartingNode {
  readonly config: Membership & Pick<NodeConfig, "dataDir">;
  readonly hasPeerCertificates: boolean;
  readonly nodeId: string;
  readonly genesis: Genesis;
}

interface Recovered {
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
  if (foundsAlone(config)) return;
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

const genesisSchema = z.strictObject({
  /** Format 1 has no owner, because every node was listed. Format 3 adds `restored` and is written only if that is true. */
  format: z.union([z.literal(1), z.literal(2), z.literal(3)]),
  owner: z.uuid().nullable().default(null),
  clusterId: z.uuid(),
  /** True for a single-node cluster created by a restore or a recovery, which other nodes are expected to join. */
  restored: z.boolean().default(false),
  members: z
    .array(
      z.strictObject({
        id: z.uuid(),
        name: z.string().min(1),
        peerAddress: z.string(),
        clientAddress: z.string(),
      }),
    )
    .min(1),
});

function pathIn(dataDirectory: string): string {
  return `${dataDirectory}/genesis.json`;
}

/** The file may name the node's current ID or a former one. */
export interface GenesisOwner extends NodeIdentity {
  readonly formerIds: readonly string[];
}

/** Returns null if the directory has no cluster yet. @throws StartError */
export function loadGenesis(
  fileSystem: FileSystem,
  dataDirectory: string,
  owner: GenesisOwner,
): Genesis | null {
  const path = pathIn(dataDirectory);
  if (!fileSystem.exists(path)) {
    // The file is written before the first log entry, so a log without it means that it was lost.
    const { hasLog, hasSnapshot } = findStoredParts(fileSystem, dataDirectory);
    if (!hasLog && !hasSnapshot) return null;
    throw new StartError(
      "MISSING_FILE",
      `${path} is missing, but ${dataDirectory} holds the data of a node. Put the file back (it is the same on all members ` +
        "of the cluster), or move the data directory away to start as a new node",
    );
  }
  const stored = readJsonFile(fileSystem, path, genesisSchema);
  const { clusterId, members } = stored;
  const ids = [owner.id, ...owner.formerIds];
  const isOwn =
    stored.owner === null
      ? members.some(({ id, name }) => ids.includes(id) && name === owner.name)
      : ids.includes(stored.owner);
  if (!isOwn) {
    throw new StartError(
      "WRONG_CLUSTER",
      `${path} is not the file of this node (${owner.name}, ${owner.id}): it was copied from another node. To start as ` +
        "a new node that joins the cluster, use an empty data directory (dir)",
    );
  }
  return { clusterId, members };
}

/** Whether a restore or a recovery created this cluster. @throws StartError DAMAGED_FILE */
export function wasRestored(fileSystem: FileSystem, dataDirectory: string): boolean {
  return readJsonFile(fileSystem, pathIn(dataDirectory), genesisSchema).restored;
}

/** Durable when it returns. */
export function persistGenesis(
  fileSystem: FileSystem,
  dataDirectory: string,
  genesis: Genesis,
  owner: NodeIdentity & { readonly isRestored?: boolean },
): void {
  const kind = owner.isRestored === true ? { format: 3, restored: true } : { format: 2 };
  writeJsonFile(fileSystem, pathIn(dataDirectory), { ...kind, owner: owner.id, ...genesis }, 2);
}
