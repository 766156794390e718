/** The ports and the configuration of each node of an embedded cluster. */
import { randomBytes, randomInt } from "node:crypto";
import { join } from "node:path";
import type { NodeConfig } from "@ferrite/node/config";
import type { PeerCertificateFiles } from "../certs/index.ts";
import { groupSettings, JOIN_TOKEN_BYTES } from "../dev/plan.ts";
import { embeddedConfig, type EmbeddedSettings } from "./embedded-settings.ts";
import { EmbeddingError } from "./errors.ts";
import { createServer } from "node:net";

/*
 * Reserves ports for the nodes of this process. Peers must know a node's port before it listens, and the port must stay
 * free while the node is stopped. The ports are therefore below the ephemeral range, in which any outgoing connection
 * could take one, even a client that is reconnecting to the stopped node.
 */

export const PORT_MIN = 20_000;
export const PORT_MAX = 29_999;
/** After this many attempts, something other than bad luck is the cause. */
const ATTEMPTS_MAX = 1000;

const reserved = new Set<number>();

/** Finds `count` free ports that this process has not reserved yet. */
export async function reservePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  for (let attempt = 0; ports.length < count; attempt += 1) {
    if (attempt === ATTEMPTS_MAX) {
      releasePorts(ports);
      throw new Error(`there are no ${count} free ports from ${PORT_MIN} to ${PORT_MAX}`);
    }
    const port = randomInt(PORT_MIN, PORT_MAX + 1);
    if (reserved.has(port)) continue;
    reserved.add(port);
    if (await isFree(port)) ports.push(port);
    else reserved.delete(port);
  }
  return ports;
}

export function releasePorts(ports: readonly number[]): void {
  for (const port of ports) reserved.delete(port);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ port, host: "127.0.0.1", exclusive: true }, () => {
      server.close(() => resolve(true));
    });
  });
}

/** Settings that differ between the nodes, or by which they find each other. */
const CHOSEN_SETTINGS: readonly string[] = [
  "node-name",
  "bind",
  "port",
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

export interface PlannedNode {
  readonly config: NodeConfig;
  /** The client port. */
  readonly port: number;
}

/** @throws EmbeddingError badArgument for a setting that `startCluster` chooses itself */
export function checkClusterSettings(settings: EmbeddedSettings): void {
  const chosen = CHOSEN_SETTINGS.find((name) => name in settings);
  if (chosen === undefined) return;
  throw new EmbeddingError("badArgument", `${chosen} cannot be set: startCluster chooses it`);
}

/** `ports` has two ports for each node in `certificates`. @throws ConfigError */
export function planCluster(cluster: {
  readonly settings: EmbeddedSettings;
  readonly shards: number;
  readonly directory: string;
  readonly certificates: ReadonlyMap<string, PeerCertificateFiles>;
  readonly ports: readonly number[];
}): readonly PlannedNode[] {
  const { settings, directory, certificates, ports } = cluster;
  const names = [...certificates.keys()];
  const peerPorts = ports.slice(names.length);
  const shardSize = names.length / cluster.shards;
  const nodes = names.map((name, at) => ({
    name,
    shardId: Math.floor(at / shardSize),
    peerPort: peerPorts[at],
  }));
  const joinToken = randomBytes(JOIN_TOKEN_BYTES).toString("hex");
  return names.map((name, at) => {
    const files = certificates.get(name)!;
    const config = embeddedConfig({
      ...groupSettings(nodes[at], nodes, joinToken),
      ...settings,
      "node-name": name,
      dir: join(directory, name),
      bind: "127.0.0.1",
      port: ports[at],
      "peer-port": peerPorts[at],
      "peer-tls-cert-file": files.certFile,
      "peer-tls-key-file": files.keyFile,
      "peer-tls-ca-cert-file": files.caFile,
    });
    return { config, port: ports[at] };
  });
}
