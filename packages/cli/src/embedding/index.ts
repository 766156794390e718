/** The public API for embedding nodes: the exports of the `ferrite-server` package. */
export { startNode } from "./start-node.ts";
export type { EmbeddedNode, EmbeddedNodeOptions } from "./start-node.ts";
export { startCluster } from "./start-cluster.ts";
export type { ClusterOptions } from "./start-cluster.ts";
export type { Cluster } from "./embedded-cluster.ts";
export type { ClusterNode } from "./embedded-cluster.ts";
export type { EmbeddedSettings } from "./start-node.ts";
export { EmbeddingError, type EmbeddingErrorCode } from "./errors.ts";
export { ConfigError, createLogger, parseConfig, StartError } from "@ferrite/node";
export type { NodeAddresses, NodeConfig, NodeHandle, StartNodeOptions } from "@ferrite/node";
