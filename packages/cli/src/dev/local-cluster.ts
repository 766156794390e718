/**
 * Chooses the default node. If a development cluster runs in the current folder, commands connect to it on whatever
 * ports it uses, much as other tools prefer a project's configuration to the machine's.
 */
import { join, dirname } from "node:path";
import type { Command } from "commander";
import { DATA_DIRECTORY_DEFAULT, LOCAL_NODES_MAX } from "./plan.ts";
import type { World } from "../world.ts";
import {
  PORT_DEFAULT,
  TLS_PORT_DEFAULT,
  wantsTls,
  type TlsFlags,
} from "../connection/connection-options.ts";
import { ConfigError, parseConfig, readConfigFile } from "@ferrite/node/config";
import { isThere } from "@ferrite/node/text-files";

export interface RunningNode {
  readonly name: string;
  readonly pid: number;
  /** Null if the configuration file has since become invalid or names no port. */
  readonly port: number | null;
  /** Also null if the node has no TLS port. */
  readonly tlsPort: number | null;
}

/** @throws a system error if this user may not access the folder */
export async function runningNodes(dataDirectory: string): Promise<readonly RunningNode[]> {
  if (!isThere(dataDirectory)) return [];
  const { dataDirectoryOwner } = await import("@ferrite/node/machine");
  const running: RunningNode[] = [];
  for (let at = 1; at <= LOCAL_NODES_MAX; at++) {
    const name = `node${at}`;
    const pid = dataDirectoryOwner(join(dataDirectory, name));
    if (pid === null) continue;
    running.push({ name, pid, ...portsIn(join(dataDirectory, `${name}.conf`)) });
  }
  return running;
}

function portsIn(configFile: string): Pick<RunningNode, "port" | "tlsPort"> {
  try {
    const { config } = parseConfig(
      { file: readConfigFile(configFile) },
      { hostname: "", workingDirectory: dirname(configFile), isTerminal: false },
    );
    return { port: config.port, tlsPort: config.tlsPort };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { port: null, tlsPort: null };
  }
}

/** Whether the command connects to a node and no option selects one. */
export function usesDefaultNode(command: Command): boolean {
  const names = command.options.map((option) => option.attributeName());
  if (!names.includes("host") || !names.includes("port")) return false;
  // `ferrite doctor --config` connects to no node.
  return ["host", "port", "unixsocket", "config"].every((name) =>
    [undefined, "default"].includes(command.getOptionValueSource(name)),
  );
}

/** Sets `--port` to that of a running node of this folder's cluster, with a notice if it is not the default port. */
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

/** If the folder is inaccessible, there are none, and the default port applies. */
function localNodes(world: World): Promise<readonly RunningNode[]> {
  const folder = join(world.workingDirectory, DATA_DIRECTORY_DEFAULT);
  return runningNodes(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "EACCES" || error.code === "ENOTDIR") return [];
    throw error;
  });
}
