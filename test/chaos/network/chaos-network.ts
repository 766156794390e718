/** The network between a run's nodes, whose links faults can cut, slow down and reset. */
import type { TestCluster, TestClusterOptions } from "../../e2e/harness/cluster.ts";
import type { Heal, LinkChange } from "./link-conditions.ts";

/** The kinds of link fault. Not every network supports all of them. */
export type LinkFault = "cut" | "delay" | "rate" | "reset";

export interface ChaosNetwork {
  /** The network's name, which is shown in the report. */
  readonly description: string;
  readonly can: ReadonlySet<LinkFault>;
  /** Cluster options that route the peer links through this network. */
  readonly clusterOptions: Pick<TestClusterOptions, "peerAddress" | "hostOf" | "launcherOf">;
  /** Settings that nodes need because of this network. */
  readonly settings: Readonly<Record<string, string>>;
  /** Called once, before the first node is started. */
  attach(cluster: TestCluster): Promise<void>;
  /** Must be awaited before a node starts, so that it accepts connections. */
  nodeStarts(index: number): Promise<void>;
  /** The node's process has exited, so connections to it are refused. */
  nodeEnded(index: number): Promise<void>;
  /** Adds these conditions until the returned function is called. */
  impair(changes: readonly LinkChange[]): Promise<Heal>;
  /** Resets the connections between two nodes, like a middlebox that lost its state. */
  reset(one: number, other: number): void;
  close(): Promise<void>;
}
