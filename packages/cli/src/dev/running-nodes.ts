/** Finds the running nodes of a development cluster by the locks of their data directories. */
import { dirname, join } from "node:path";
import { ConfigError, parseConfig, readConfigFile } from "@ferrite/node/config";
import { isThere } from "@ferrite/node/text-files";
import { LOCAL_NODES_MAX } from "./plan.ts";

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
