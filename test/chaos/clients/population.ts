/** The clients of a run. Every node gets the same number and the same mix of workloads. */
import type { Prng } from "../../sim/world/prng.ts";
import type { Machines } from "../machines.ts";
import { ChaosClient } from "./chaos-client.ts";
import type { History } from "./history.ts";
import type { Consistency } from "./operation.ts";
import { Workloads } from "./workloads.ts";

export interface PopulationOptions {
  readonly clientsPerNode: number;
  /** A client's mean pause between two requests. */
  readonly thinkMs: number;
  /** The cluster's default consistency, or null if it is not set. */
  readonly reads: Consistency | null;
}

/** The pause between a probe client's writes. It is short compared with any unavailability window of interest. */
const PROBE_THINK_MS = 5;

export class Population {
  readonly clients: readonly ChaosClient[];
  /** One extra client per node that writes continuously, so that its pauses measure the cluster's unavailability. */
  readonly probes: readonly ChaosClient[];

  /** Starts all clients. */
  constructor(machines: Machines, history: History, random: Prng, options: PopulationOptions) {
    const nodes = machines.nodeIndexes.length;
    const workloads = new Workloads(nodes);
    let connections = 0;
    const world = {
      connect: (node: number) => machines.cluster.client(node),
      history,
      random,
      nextConnection: () => connections++,
      nodes,
      defaultConsistency: options.reads ?? "linearizable",
    };
    const numbers = Array.from({ length: nodes * options.clientsPerNode }, (_, number) => number);
    this.clients = numbers.map((number) => {
      const plan = { number, node: number % nodes, role: workloads.of(Math.floor(number / nodes)) };
      return new ChaosClient({ ...plan, thinkMs: options.thinkMs }, world);
    });
    this.probes = machines.nodeIndexes.map((node) => {
      const plan = { number: numbers.length + node, node, role: workloads.probe() };
      return new ChaosClient({ ...plan, thinkMs: PROBE_THINK_MS }, world);
    });
  }

  get all(): readonly ChaosClient[] {
    return [...this.clients, ...this.probes];
  }

  get violations(): string[] {
    return this.all.flatMap((client) => client.violations);
  }

  async stop(): Promise<void> {
    await Promise.all(this.all.map((client) => client.stop()));
  }
}
