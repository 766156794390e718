/** Checks that a development cluster can start: its folder is not in use and its ports are free. */
import { CliError } from "../errors.ts";
import { isSecret } from "../start/other-ports.ts";
import { shortPath } from "../terminal/short-path.ts";
import { typedCommand } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import { freeBasePort, takenPorts } from "./free-ports.ts";
import {
  DATA_DIRECTORY_DEFAULT,
  NODES_DEFAULT,
  type DevOptions,
  type PlannedNode,
} from "./plan.ts";
import { runningNodes } from "./running-nodes.ts";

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
