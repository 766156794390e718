/** Derives the founding members of the cluster from the settings. */
import type { NodeConfig } from "./node-config.ts";
import { formatSeed } from "./seed.ts";

export type Membership = Pick<
  NodeConfig,
  "nodeName" | "peers" | "seeds" | "seedsFile" | "expectedMembers"
>;

/** Whether the node has peers or seeds to contact. Otherwise it forms a cluster alone. */
export function hasPeersOrSeeds(config: Omit<Membership, "nodeName" | "expectedMembers">): boolean {
  return config.peers.length > 0 || hasSeeds(config);
}

export function hasSeeds(config: Pick<Membership, "seeds" | "seedsFile">): boolean {
  return config.seeds.length > 0 || config.seedsFile !== null;
}

/** The configured peer addresses, seeds and seeds file. */
export function discoveryAddresses(
  config: Pick<Membership, "peers" | "seeds" | "seedsFile">,
): readonly string[] {
  const { peers, seeds, seedsFile } = config;
  const files = seedsFile === null ? [] : [seedsFile];
  return [...peers.map(({ address }) => address), ...seeds.map(formatSeed), ...files];
}

/**
 * The sorted names of the founding members, or null if this node only joins a cluster. The result depends on the
 * settings alone and not on the nodes found so far; otherwise two halves could each form a cluster.
 */
export function foundersOf(config: Membership): readonly string[] | null {
  const { nodeName, peers, expectedMembers } = config;
  if (expectedMembers === null) {
    if (peers.length === 0 && hasSeeds(config)) return null;
    return [nodeName, ...peers.map(({ name }) => name)].toSorted();
  }
  if (typeof expectedMembers !== "number") return expectedMembers.toSorted();
  return numberedNames(nodeName, expectedMembers)?.toSorted() ?? null;
}

/**
 * For `ferrite-1` and 3, returns `ferrite-0` to `ferrite-2`. The ordinal must end the name's first label. Returns null
 * without one.
 */
export function numberedNames(name: string, count: number): readonly string[] | null {
  const match = /^([^.]*?)(?:0|[1-9]\d*)(\..*)?$/.exec(name);
  if (match === null) return null;
  const [, before = "", after = ""] = match;
  return Array.from({ length: count }, (_, index) => `${before}${index}${after}`);
}

/** Whether the node is the only founder. Its seeds then matter only once other nodes have joined. */
export function foundsAlone(config: Membership): boolean {
  const founders = foundersOf(config);
  return founders?.length === 1 && founders[0] === config.nodeName;
}
