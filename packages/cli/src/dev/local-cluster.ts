/**
 * Which node is asked when the command line does not say. Where a development cluster runs in this folder that one is
 * meant, on whatever ports it is, as a project's own files come before what is common for the machine with other tools too.
 */
import { join } from "node:path";
import type { Command } from "commander";
import { DATA_DIRECTORY_DEFAULT } from "./plan.ts";
import { runningNodes, type RunningNode } from "./running-nodes.ts";
import type { World } from "../world.ts";
import { PORT_DEFAULT, TLS_PORT_DEFAULT } from "../connection/connection-options.ts";
import { wantsTls, type TlsFlags } from "../connection/tls-options.ts";

/** Whether this command talks to a node, and nobody has said to which. */
export function isNodeLeftOpen(command: Command): boolean {
  const names = command.options.map((option) => option.attributeName());
  if (!names.includes("host") || !names.includes("port")) return false;
  // `ferrite doctor --config` asks none.
  return ["host", "port", "unixsocket", "config"].every((name) =>
    [undefined, "default"].includes(command.getOptionValueSource(name)),
  );
}

/** Sets `--port` to that of a running node of this folder's cluster, and says so when it is not the usual one. */
export async function useLocalCluster(command: Command, world: World): Promise<void> {
  const isTls = wantsTls(command.opts<TlsFlags>());
  const usual = isTls ? TLS_PORT_DEFAULT : PORT_DEFAULT;
  for (const node of await localNodes(world)) {
    const port = isTls ? node.tlsPort : node.port;
    if (port === null) continue;
    command.setOptionValueWithSource("port", port, "config");
    if (port === usual) return;
    const cluster = `${node.name} of the cluster in ${DATA_DIRECTORY_DEFAULT}`;
    return world.complain(
      `ferrite: connecting to 127.0.0.1:${port}, ${cluster} (use --port for another node)`,
    );
  }
}

async function localNodes(world: World): Promise<readonly RunningNode[]> {
  try {
    return await runningNodes(join(world.workingDirectory, DATA_DIRECTORY_DEFAULT));
  } catch (error) {
    // A folder of somebody else is no reason not to ask the usual port.
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EACCES" || code === "ENOTDIR") return [];
    throw error;
  }
}
