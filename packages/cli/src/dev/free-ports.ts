/** Checks that all ports of a cluster are free before any node starts, so that a cluster never comes up partially. */
import { listenProblem } from "@ferrite/node/machine";
import { CliError } from "../errors.ts";
import { planCluster, type DevOptions, type PlannedNode } from "./plan.ts";

/** Client ports listen on IPv4 and IPv6, and peer and HTTP ports on IPv4 only. */
const CLIENT_ADDRESSES = ["127.0.0.1", "::1"];
const INNER_ADDRESSES = ["127.0.0.1"];
/** The distance between the base ports that are tried for a suggestion. */
const OFFER_STEP = 1000;

interface PlannedPort {
  readonly port: number;
  readonly purpose: string;
  readonly addresses: readonly string[];
}

/** Lists the ports that are in use, like `6479 (clients of node2)`. @throws CliError badArgument for privileged ports */
export async function takenPorts(nodes: readonly PlannedNode[]): Promise<readonly string[]> {
  const taken: string[] = [];
  for (const planned of nodes.flatMap((node) => plannedPorts(node, nodes.length > 1))) {
    const { port, purpose, addresses: hosts } = planned;
    // All hosts are optional, because a machine without IPv6 has no ::1.
    const problem = await listenProblem({ port, hosts, optionalHosts: hosts, ipv6Only: true });
    if (problem === null) continue;
    if (problem.code === "EACCES") throw privileged(port);
    taken.push(`${port} (${purpose})`);
  }
  return taken;
}

/** The next base port for which all ports of the cluster are free, or null. */
export async function freeBasePort(options: DevOptions): Promise<number | null> {
  for (let basePort = options.basePort + OFFER_STEP; ; basePort += OFFER_STEP) {
    const plan = planned({ ...options, basePort });
    if (plan === null) return null;
    if ((await takenPorts(plan)).length === 0) return basePort;
  }
}

/** Returns null if a port would exceed 65535. */
function planned(options: DevOptions): readonly PlannedNode[] | null {
  try {
    return planCluster(options);
  } catch (error) {
    if (error instanceof CliError && error.code === "badArgument") return null;
    throw error;
  }
}

function plannedPorts(node: PlannedNode, hasPeers: boolean): PlannedPort[] {
  const ports: PlannedPort[] = [
    { port: node.port, purpose: `clients of ${node.name}`, addresses: CLIENT_ADDRESSES },
    { port: node.httpPort, purpose: `HTTP of ${node.name}`, addresses: INNER_ADDRESSES },
  ];
  if (node.tlsPort !== null) {
    ports.push({
      port: node.tlsPort,
      purpose: `TLS of ${node.name}`,
      addresses: CLIENT_ADDRESSES,
    });
  }
  if (hasPeers) {
    ports.push({
      port: node.peerPort,
      purpose: `peers of ${node.name}`,
      addresses: INNER_ADDRESSES,
    });
  }
  return ports;
}

function privileged(port: number): CliError {
  return new CliError(
    "badArgument",
    `this user may not listen on port ${port}: choose a --base-port above 1023`,
  );
}
