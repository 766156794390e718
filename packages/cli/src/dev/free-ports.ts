/** Checks that all ports of a cluster are free before any node starts, so that a cluster never comes up partially. */
import { listenProblem } from "@ferrite/node/machine";
import { CliError } from "../errors.ts";
import { planCluster, basePortMax, type DevOptions, type PlannedNode } from "./plan.ts";

/** Client ports listen on IPv4 and IPv6, and peer and HTTP ports on IPv4 only. */
const CLIENT_ADDRESSES = ["127.0.0.1", "::1"];
const INNER_ADDRESSES = ["127.0.0.1"];
/** The distance between the base ports that are tried for a suggestion. */
const OFFER_STEP = 1000;

/** Lists the ports that are in use, like `6479 (clients of node2)`. @throws CliError badArgument for privileged ports */
export async function takenPorts(nodes: readonly PlannedNode[]): Promise<readonly string[]> {
  const taken: string[] = [];
  for (const node of nodes) {
    const ports = [
      ["clients", node.port, CLIENT_ADDRESSES],
      ["HTTP", node.httpPort, INNER_ADDRESSES],
      ["TLS", node.tlsPort, CLIENT_ADDRESSES],
      ["peers", nodes.length > 1 ? node.peerPort : null, INNER_ADDRESSES],
    ] as const;
    for (const [purpose, port, hosts] of ports) {
      if (port === null) continue;
      // All hosts are optional, because a machine without IPv6 has no ::1.
      const problem = await listenProblem({ port, hosts, optionalHosts: hosts, ipv6Only: true });
      if (problem?.code === "EACCES") {
        const text = `this user may not listen on port ${port}: choose a --base-port above 1023`;
        throw new CliError("badArgument", text);
      }
      if (problem !== null) taken.push(`${port} (${purpose} of ${node.name})`);
    }
  }
  return taken;
}

/** The next base port for which all ports of the cluster are free, or null. */
export async function freeBasePort(options: DevOptions): Promise<number | null> {
  const max = basePortMax(options.nodes * options.shards);
  for (let basePort = options.basePort + OFFER_STEP; basePort <= max; basePort += OFFER_STEP) {
    if ((await takenPorts(planCluster({ ...options, basePort }))).length === 0) return basePort;
  }
  return null;
}
