/** Builds a node's configuration from the collected settings: derives omitted values and rejects conflicts. */
import { advisedMaxMemory } from "./max-memory.ts";
import { join } from "node:path";
import { atRestWarnings } from "./table/at-rest-settings.ts";
import { tokenWarnings } from "./table/security-settings.ts";
import { ConfigError, type ConfigProblem } from "./config-error.ts";
import { derivePorts, isLoopback, tlsBindOf } from "./derive-ports.ts";
import { foundersOf, hasPeersOrSeeds } from "./founders.ts";
import type { HostFacts, NodeConfig } from "./node-config.ts";
import { isNodeName } from "./kinds/network-kinds.ts";
import { outputBufferFields } from "./output-buffers.ts";
import { resolvePaths } from "./resolve-paths.ts";
import { defaultOf, fieldOfName } from "./schema.ts";
import { PEER_FRAME_OVERHEAD_BYTES } from "./table/cluster-settings.ts";
import { collectSettings, type CollectedSettings, type ConfigSources } from "./sources.ts";
import { filesWithSecrets } from "./file/conf-file.ts";
import { crossCheck } from "./cross-check.ts";

export interface ParsedConfig {
  readonly config: NodeConfig;
  /** Settings that are valid but probably unintended. */
  readonly warnings: readonly string[];
}

/**
 * Merges flags, environment, file and defaults, in this order of precedence. @throws ConfigError that lists every
 * problem
 */
export function parseConfig(sources: ConfigSources, host: HostFacts): ParsedConfig {
  const { collected, config, problems } = readSettings(sources, host);
  if (problems.length > 0) {
    throw new ConfigError(problems.map((problem) => withComment(problem, collected)));
  }
  return {
    config,
    warnings: [
      ...collected.warnings,
      ...exposureWarnings(config),
      ...atRestWarnings(config),
      ...tokenWarnings(config),
      ...redisDataWarnings(config, host),
    ],
  };
}

/** Like `parseConfig`, but returns the problems instead of throwing. */
export function readSettings(
  sources: ConfigSources,
  host: HostFacts,
): {
  readonly collected: CollectedSettings;
  readonly config: NodeConfig;
  readonly problems: readonly ConfigProblem[];
} {
  const collected = collectSettings(sources);
  const problems: ConfigProblem[] = [...collected.problems];
  const config = {
    ...build({ collected, host, problems, file: sources.file?.absolutePath ?? null }),
    origin: {
      file: sources.file?.absolutePath ?? null,
      filesWithSecrets: sources.file ? filesWithSecrets(sources.file) : [],
      host,
    },
  };
  problems.push(...crossCheck(config, collected.sourceOf), ...checkReplicas(collected, config));
  return { collected, config, problems };
}

function withComment(problem: ConfigProblem, { hasComment }: CollectedSettings): ConfigProblem {
  const field = fieldOfName(problem.setting ?? "");
  if (field === undefined || !hasComment(field)) return problem;
  return { ...problem, text: `${problem.text} (what follows # is treated as a comment)` };
}

interface Building {
  readonly collected: CollectedSettings;
  readonly host: HostFacts;
  readonly problems: ConfigProblem[];
  /** The absolute path of the configuration file. */
  readonly file: string | null;
}

function build(building: Building): NodeConfig {
  const { collected, host } = building;
  const { values } = collected;
  const nodeName = values.nodeName ?? defaultNodeName(host.hostname);
  const peers = values.peers.filter((peer) => peer.name !== nodeName);
  const self = values.peers.find((peer) => peer.name === nodeName);
  const { ports, problems } = derivePorts(collected, host, {
    areOthers: hasPeersOrSeeds({ ...values, peers }),
    ownAddress: self?.address,
  });
  const { dataDir, paths, problems: misplaced } = resolvePaths(collected, host, building.file);
  building.problems.push(...problems, ...misplaced);
  const { clientOutputBufferLimits, ...plain } = values;
  const tlsBind = tlsBindOf(values);
  return {
    ...plain,
    ...paths,
    ...ports,
    nodeName,
    dataDir,
    bind: values.bind.map((entry) => entry.address),
    bindOptional: values.bind.filter((entry) => entry.optional).map((entry) => entry.address),
    tlsBind: tlsBind.map((entry) => entry.address),
    tlsBindOptional: tlsBind.filter((entry) => entry.optional).map((entry) => entry.address),
    peers,
    ...limitsForArguments(collected),
    ...derivedMaxMemory(collected, host),
    ...outputBufferFields(clientOutputBufferLimits, defaultOf("clientOutputBufferLimits")),
    logFormat:
      values.logFormat === "auto" ? (host.isTerminal ? "pretty" : "json") : values.logFormat,
    firstUsers: collected.users,
    renamedCommands: collected.renamedCommands,
  };
}

/** Raises the frame and query buffer limits to fit `proto-max-bulk-len`, unless they are set explicitly. */
function limitsForArguments({ values, originOf }: CollectedSettings): Partial<NodeConfig> {
  const { protoMaxBulkBytes, peerFrameBytesMax, clientQueryBufferBytesMax } = values;
  const frameBytes = protoMaxBulkBytes + PEER_FRAME_OVERHEAD_BYTES;
  return {
    ...(originOf("peerFrameBytesMax") === "default" && {
      peerFrameBytesMax: Math.max(peerFrameBytesMax, frameBytes),
    }),
    ...(originOf("clientQueryBufferBytesMax") === "default" && {
      clientQueryBufferBytesMax: Math.max(clientQueryBufferBytesMax, protoMaxBulkBytes),
    }),
  };
}

/** All nodes hold the same data, so without a limit the kernel would kill all of them at about the same time. */
function derivedMaxMemory(
  { values, originOf }: CollectedSettings,
  { memoryLimitBytes, memoryShareBytes }: HostFacts,
): Partial<NodeConfig> {
  if (originOf("maxMemoryBytes") !== "default") return {};
  // Node.js may take the other half for its heap.
  if (memoryLimitBytes !== undefined)
    return { maxMemoryBytes: Math.floor(memoryLimitBytes / 2), isMaxMemoryDerived: true };
  if (memoryShareBytes === undefined) return {};
  return { fallbackMaxMemoryBytes: Math.floor(advisedMaxMemory(values, memoryShareBytes)) };
}

/** A host name may be invalid in a certificate. Such a machine needs `node-name` to join a cluster. */
function defaultNodeName(hostname: string): string {
  return isNodeName(hostname) ? hostname : "ferrite";
}

/**
 * Writes are acknowledged by a quorum. So `min-replicas-to-write` holds if the quorum is large enough, and must not be
 * ignored silently otherwise.
 */
function checkReplicas(
  { replicasToWrite }: CollectedSettings,
  config: NodeConfig,
): readonly ConfigProblem[] {
  const founders = foundersOf(config);
  // A joining node does not know the size of the cluster yet.
  if (founders === null) return [];
  const others = Math.floor(founders.length / 2);
  if (replicasToWrite.count <= others) return [];
  const text =
    `min-replicas-to-write: a write is acknowledged once a quorum has it, which is ${others} ` +
    `other ${others === 1 ? "node" : "nodes"} with these peers; add peers, or remove the setting`;
  return [{ setting: null, source: replicasToWrite.source, text }];
}

function exposureWarnings(config: NodeConfig): string[] {
  const open = config.bind.filter((address) => !isLoopback(address));
  // Protected mode rejects remote clients that have no password.
  if (open.length === 0 || config.requirepass !== "" || config.protectedMode) return [];
  return [
    `protected-mode is off: clients can reach this node on ${open.join(", ")} without a ` +
      "password, unless the users have one",
  ];
}

/** The default names of Redis's data files. */
const REDIS_DATA = ["dump.rdb", "appendonlydir"];

function redisDataWarnings({ dataDir }: NodeConfig, { exists }: HostFacts): string[] {
  return REDIS_DATA.filter((name) => exists?.(join(dataDir, name)) === true).map(
    (name) =>
      `${join(dataDir, name)} is a Redis data file and is not loaded: copy its data with ` +
      "`ferrite import`",
  );
}
