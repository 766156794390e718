/** Checks before any node starts that the cluster's folder is not in use and all its ports are free, so that it never comes up partially. */
import { CliError } from "../errors.ts";
import { isSecret } from "../start/start-failure.ts";
import { shortPath } from "../terminal/paths.ts";
import { typedCommand } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import {
  DATA_DIRECTORY_DEFAULT,
  NODES_DEFAULT,
  planCluster,
  basePortMax,
  type DevOptions,
  type PlannedNode,
} from "./plan.ts";
import { runningNodes } from "./local-cluster.ts";
import { listenProblem } from "@ferrite/node/machine";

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

/** @throws CliError that names the conflicting process and suggests another command */
export async function requireFreeFolderAndPorts(
  options: DevOptions,
  nodes: readonly PlannedNode[],
  world: World,
): Promise<void> {
  await requireIdleFolder(options, world);
  const taken = await takenPorts(nodes);
  if (taken.length === 0) return;
  const basePort = await freeBasePort(options);
  const offer =
    basePort === null
      ? "stop the process that listens there"
      : "to start on free ports: " + typedCommand(world, devWords({ ...options, basePort }, world));
  throw new CliError("portTaken", `${takenText(taken)}\n${offer}`);
}

/** A second start would rewrite the files of the running nodes. */
async function requireIdleFolder(options: DevOptions, world: World): Promise<void> {
  const running = await runningNodes(options.dataDirectory);
  const [first] = running;
  if (first === undefined) return;
  const folder = shortPath(world.workingDirectory, options.dataDirectory);
  const names = running.map(({ name, pid }) => `${name} (process ${pid})`).join(", ");
  const basePort = await freeBasePort(options);
  const beside = { ...options, dataDirectory: `${options.dataDirectory}-${basePort}` };
  const lines = [`the cluster in ${folder} is already running: ${names}`];
  if (first.port !== null) {
    lines.push(
      `to see its status: ${typedCommand(world, ["status", "--port", String(first.port)])}`,
    );
  }
  if (basePort !== null) {
    const words = devWords({ ...beside, basePort }, world);
    lines.push(`to start a second cluster: ${typedCommand(world, words)}`);
  }
  throw new CliError("dataDirectory", lines.join("\n"));
}

function takenText(ports: readonly string[]): string {
  const [subject, verb] = ports.length === 1 ? ["port", "is"] : ["ports", "are"];
  return `${subject} ${ports.join(", ")} ${verb} in use by another program`;
}

/** Reconstructs the command-line arguments from the options. */
function devWords(options: DevOptions, world: World): string[] {
  const { nodes, shards, basePort, dataDirectory, tls, settings } = options;
  const folder = shortPath(world.workingDirectory, dataDirectory);
  return [
    "dev",
    ...(nodes === NODES_DEFAULT ? [] : ["--nodes", String(nodes)]),
    ...(shards === 1 ? [] : ["--shards", String(shards)]),
    "--base-port",
    String(basePort),
    ...(folder === DATA_DIRECTORY_DEFAULT ? [] : ["--data-dir", folder]),
    ...(tls ? [] : ["--no-tls"]),
    ...settings.flatMap(({ name, value }) => [
      "--set",
      `${name}=${isSecret(name) ? "..." : value}`,
    ]),
  ];
}
