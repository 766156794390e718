/** Starts a whole cluster inside another program, for tests and tools. */
import type { NodeConfig } from "@ferrite/node";
import { listenProblem } from "@ferrite/node/machine";
import { join } from "node:path";
import type { Logger } from "pino";
import { LOCAL_NODES_MAX, NODE_COUNTS, groupSettings, JOIN_TOKEN_BYTES } from "../dev/plan.ts";
import { checkCall, EmbeddingError } from "./errors.ts";
import { openDataDirectory, embeddedConfig, type EmbeddedSettings } from "./start-node.ts";
import { EmbeddedCluster, type Cluster } from "./embedded-cluster.ts";
import { randomBytes, randomInt } from "node:crypto";
import type { PeerCertificateFiles } from "../certs/index.ts";

/*
 * Reserves ports for the nodes of this process. Peers must know a node's port before it listens, and the port must stay
 * free while the node is stopped. The ports are therefore below the ephemeral range, in which any outgoing connection
 * could take one, even a client that is reconnecting to the stopped node.
 */

export const PORT_MIN = 20_000;
export const PORT_MAX = 29_999;
/** After this many attempts, something other than bad luck is the cause. */
const PORT_ATTEMPTS_MAX = 1000;

const reserved = new Set<number>();

/** Finds `count` free ports that this process has not reserved yet. */
export async function reservePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  for (let attempt = 0; ports.length < count; attempt += 1) {
    if (attempt === PORT_ATTEMPTS_MAX) {
      releasePorts(ports);
      throw new Error(`there are no ${count} free ports from ${PORT_MIN} to ${PORT_MAX}`);
    }
    const port = randomInt(PORT_MIN, PORT_MAX + 1);
    if (reserved.has(port)) continue;
    reserved.add(port);
    const listener = { port, hosts: ["127.0.0.1"], optionalHosts: [], ipv6Only: true };
    if ((await listenProblem(listener)) === null) ports.push(port);
    else reserved.delete(port);
  }
  return ports;
}

export function releasePorts(ports: readonly number[]): void {
  for (const port of ports) reserved.delete(port);
}

/** Settings that differ between the nodes, or by which they find each other. */
const CHOSEN_SETTINGS: readonly string[] = [
  "node-name",
  "bind",
  "port",
  "cluster-client-port",
  "unixsocket",
  "client-announce",
  "peers",
  "peer-bind",
  "peer-port",
  "peer-announce",
  "shards",
  "shard-id",
  "first-shard",
  "first-shard-file",
];

/** @throws EmbeddingError badArgument for a setting that `startCluster` chooses itself */
export function checkClusterSettings(settings: EmbeddedSettings): void {
  const chosen = CHOSEN_SETTINGS.find((name) => name in settings);
  if (chosen === undefined) return;
  throw new EmbeddingError("badArgument", `${chosen} cannot be set: startCluster chooses it`);
}

/** `ports` has three ports for each node in `certificates`. @throws ConfigError */
export function planCluster(
  settings: EmbeddedSettings,
  shards: number,
  directory: string,
  certificates: ReadonlyMap<string, PeerCertificateFiles>,
  ports: readonly number[],
): readonly NodeConfig[] {
  const names = [...certificates.keys()];
  const peerPorts = ports.slice(names.length);
  const clusterPorts = ports.slice(2 * names.length);
  const shardSize = names.length / shards;
  const nodes = names.map((name, at) => ({
    name,
    shardId: Math.floor(at / shardSize),
    peerPort: peerPorts[at],
  }));
  const joinToken = randomBytes(JOIN_TOKEN_BYTES).toString("hex");
  return names.map((name, at) => {
    const files = certificates.get(name)!;
    return embeddedConfig(
      {
        ...groupSettings(nodes[at], nodes, joinToken),
        ...settings,
        "node-name": name,
        dir: join(directory, name),
        bind: "127.0.0.1",
        port: ports[at],
        "cluster-client-port": shards === 1 ? clusterPorts[at] : 0,
        "peer-port": peerPorts[at],
        "peer-tls-cert-file": files.certFile,
        "peer-tls-key-file": files.keyFile,
        "peer-tls-ca-cert-file": files.caFile,
      },
      names.length,
    );
  });
}

export interface ClusterOptions {
  /** In each shard: one, three or five; default three. */
  readonly nodes?: number;
  /** Default 1, which is an unsharded cluster. With more, clients need cluster mode. All shards together have at most 15 nodes. */
  readonly shards?: number;
  /**
   * Settings of every node, by their names in a configuration file. Without `dir`, data is kept in a temporary folder
   * that `stop` removes.
   */
  readonly settings?: EmbeddedSettings;
  /** By default, nothing is logged. */
  readonly logger?: Logger;
}

/** Another program may take a port after it was found to be free. */
const ATTEMPTS_MAX = 5;

/**
 * Starts nodes that form a cluster over mutual TLS, on free ports of 127.0.0.1. Resolves when each node accepts reads
 * and writes and knows how the slots are divided. A failed start leaves nothing behind.
 * @throws EmbeddingError, ConfigError, or a node's startup error
 */
export async function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  checkCall(options, ["nodes", "shards", "settings", "logger"]);
  const { nodes: count = 3, shards = 1, settings = {} } = options;
  if (!NODE_COUNTS.includes(count)) {
    const counts = NODE_COUNTS.join(", ");
    throw new EmbeddingError("badArgument", `nodes must be one of ${counts}; it is ${count}`);
  }
  const shardsMax = LOCAL_NODES_MAX / count;
  if (!Number.isInteger(shards) || shards < 1 || shards > shardsMax) {
    const text = `shards must be from 1 to ${shardsMax} with ${count} nodes in each; it is ${shards}`;
    throw new EmbeddingError("badArgument", text);
  }
  checkClusterSettings(settings);
  const data = await openDataDirectory(settings);
  try {
    const nodeNames = Array.from({ length: count * shards }, (_, at) => `node${at + 1}`);
    // The certificate library is slow to load, and a program that embeds one node does not need it.
    const { ensureDevelopmentCertificates } = await import("../certs/index.ts");
    const directory = join(data.path, "certs");
    const certificates = await ensureDevelopmentCertificates({ directory, nodeNames });
    for (let attempt = 1; ; attempt += 1) {
      const ports = await reservePorts(3 * certificates.size);
      try {
        const all = { ...data.settings, ...settings };
        const plan = planCluster(all, shards, data.path, certificates, ports);
        const started = new EmbeddedCluster(plan, options.logger, async () => {
          releasePorts(ports);
          await data.discard();
        });
        await started.start();
        return started;
      } catch (error) {
        releasePorts(ports);
        const isTaken = (error as NodeJS.ErrnoException).code === "EADDRINUSE";
        if (!isTaken || attempt === ATTEMPTS_MAX) throw error;
      }
    }
  } catch (error) {
    await data.discard();
    throw error;
  }
}
