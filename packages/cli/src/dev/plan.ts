/** Computes the names, ports, folders and configuration files of a development cluster, without I/O. */
import { join } from "node:path";
import { quoteWord, type FlagValue } from "@ferrite/node/config";
import { badArgument } from "../errors.ts";
import type { PeerCertificateFiles } from "../certs/development.ts";

export const BASE_PORT_DEFAULT = 6379;
export const DATA_DIRECTORY_DEFAULT = ".ferrite";
export const NODE_COUNTS: readonly number[] = [1, 3, 5];
export const NODES_DEFAULT = 3;
/** In all shards together. Beyond 17 nodes, a TLS port would be the HTTP port of the first node. */
export const LOCAL_NODES_MAX = 15;

export const JOIN_TOKEN_BYTES = 32;
/** The port distance between consecutive nodes. */
const PORT_STEP = 100;
/** From the RESP port to the one with TLS: 6380 for 6379. */
const TLS_OFFSET = 1;
/** From the RESP port to the port for peers, as in Redis Cluster. */
const PEER_OFFSET = 10_000;
/** From the RESP port to the HTTP port: 8080 for 6379. */
const HTTP_OFFSET = 1701;
const PORT_MAX = 65_535;

/** Optional ports. They are shifted for each node, because only one node could bind a shared number. */
export const FURTHER_PORTS: ReadonlySet<string> = new Set([
  "semantic-cache-port",
  "answers-port",
  "gossip-port",
  "sentinel-port",
  "sentinel-tls-port",
  "cluster-client-port",
  "cluster-client-tls-port",
]);

export interface DevOptions {
  /** In each shard. */
  readonly nodes: number;
  /** 1 is an unsharded cluster. */
  readonly shards: number;
  readonly basePort: number;
  /** Absolute, or relative to where the program runs. */
  readonly dataDirectory: string;
  /** Whether clients get a TLS port. Peer connections always use TLS. */
  readonly tls: boolean;
  /** Further settings, for every node. */
  readonly settings: readonly FlagValue[];
}

export interface PlannedNode {
  readonly name: string;
  readonly shardId: number;
  readonly port: number;
  /** Null without TLS for clients. */
  readonly tlsPort: number | null;
  readonly peerPort: number;
  readonly httpPort: number;
  readonly directory: string;
  readonly configFile: string;
  readonly logFile: string;
}

/** The highest base port at which no port of this many nodes exceeds 65535. */
export function basePortMax(nodes: number): number {
  return PORT_MAX - PEER_OFFSET - (nodes - 1) * PORT_STEP;
}

/** Throws CliError for too many nodes, Sentinel with shards, or ports out of range. */
export function planCluster(options: DevOptions): readonly PlannedNode[] {
  const { basePort, dataDirectory, tls } = options;
  const nodes = options.nodes * options.shards;
  if (nodes > LOCAL_NODES_MAX) {
    throw badArgument(
      `a development cluster has at most ${LOCAL_NODES_MAX} nodes, and ${options.shards} shards ` +
        `of ${options.nodes} are ${nodes}: lower --shards or --nodes`,
    );
  }
  const sentinel = options.settings.find(
    ({ name, value }) => /^sentinel-(?:tls-)?port$/.test(name) && Number(value) > 0,
  );
  if (sentinel !== undefined && options.shards > 1) {
    throw badArgument(
      `a sharded cluster serves no Sentinel clients: leave out ${sentinel.name} or --shards`,
    );
  }
  const max = basePortMax(nodes);
  if (basePort < 1 || basePort > max) {
    throw badArgument(
      `--base-port must be from 1 to ${max} for ${nodes} nodes, since the peers' ports are ${PEER_OFFSET} higher`,
    );
  }
  return Array.from({ length: nodes }, (_, at) => {
    const name = `node${at + 1}`;
    const port = basePort + at * PORT_STEP;
    return {
      name,
      shardId: Math.floor(at / options.nodes),
      port,
      tlsPort: tls ? port + TLS_OFFSET : null,
      peerPort: port + PEER_OFFSET,
      httpPort: port + HTTP_OFFSET,
      directory: join(dataDirectory, name),
      configFile: join(dataDirectory, `${name}.conf`),
      logFile: join(dataDirectory, `${name}.log`),
    };
  });
}

/**
 * The settings by which a node of a local cluster finds its group and the first shard. The first shard admits the others by
 * `joinToken`, so it may differ from one start of the cluster to the next.
 */
export function groupSettings(
  node: { readonly shardId: number },
  nodes: readonly Pick<PlannedNode, "name" | "shardId" | "peerPort">[],
  joinToken: string,
): Record<string, string> {
  const groups = [...Map.groupBy(nodes, ({ shardId }) => shardId).values()];
  const addresses = (id: number): string =>
    groups[id].map(({ name, peerPort }) => `${name}=127.0.0.1:${peerPort}`).join(",");
  const { shardId } = node;
  return {
    ...(groups[shardId].length === 1 ? {} : { peers: addresses(shardId) }),
    ...(groups.length === 1 ? {} : { shards: String(groups.length), "join-token": joinToken }),
    ...(shardId === 0 ? {} : { "shard-id": String(shardId), "first-shard": addresses(0) }),
  };
}

/** The text of a node's configuration file. A single node has no peers, and needs certificates only for clients. */
export function configText(
  node: PlannedNode,
  cluster: {
    readonly nodes: readonly PlannedNode[];
    readonly certificates: PeerCertificateFiles | null;
    readonly settings: readonly FlagValue[];
    readonly joinToken?: string;
  },
): string {
  const { nodes, certificates, settings, joinToken = "" } = cluster;
  const lines = [
    ["node-name", node.name],
    ["dir", node.directory],
    ["port", String(node.port)],
    ["http-port", String(node.httpPort)],
  ];
  if (certificates !== null && node.tlsPort !== null) {
    lines.push(
      ["tls-port", String(node.tlsPort)],
      ["tls-cert-file", certificates.certFile],
      ["tls-key-file", certificates.keyFile],
      ["tls-ca-cert-file", certificates.caFile],
      // A user who is trying out TLS may have no client certificate yet.
      ["tls-auth-clients", "optional"],
    );
  }
  if (certificates !== null && nodes.length > 1) {
    lines.push(
      ["peer-port", String(node.peerPort)],
      ...Object.entries(groupSettings(node, nodes, joinToken)),
      ["peer-tls-cert-file", certificates.certFile],
      ["peer-tls-key-file", certificates.keyFile],
      ["peer-tls-ca-cert-file", certificates.caFile],
    );
  }
  const offset = nodes.indexOf(node) * PORT_STEP;
  for (const { name, value } of settings) lines.push([name, ownPort(name, value, offset)]);
  return [
    "# Written by `ferrite dev` at every start; changes here are lost.",
    ...lines.map(([name, value]) => `${name} ${quoteWord(value ?? "")}`),
    "",
  ].join("\n");
}

function ownPort(name: string, value: string, offset: number): string {
  const port = FURTHER_PORTS.has(name) ? Number(value) : 0;
  return port > 0 ? String(port + offset) : value;
}
