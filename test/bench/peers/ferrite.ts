import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { ferriteProgram } from "../../e2e/harness/ferrite-program.ts";
import { freePortBase } from "./free-ports.ts";
import { infoField, waitUntil, type Peer } from "./peer.ts";
import { respCall } from "./resp-call.ts";
import { ServerProcess } from "./server-process.ts";

const START_TIMEOUT_MS = 60_000;
const NODE_OFFSETS = [0, 100, 200] as const;
const TLS_OFFSET = 1;
/** A node's RESP port, and how far above it its TLS, peer and HTTP ports lie in a development cluster. */
const PORT_OFFSETS = [0, TLS_OFFSET, 10_000, 1701];

const root = fileURLToPath(new URL("../../../", import.meta.url));

interface Run {
  /** The program to run. The default is the bundle of this checkout. */
  readonly program?: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** The number of nodes to start. The default is all three. */
  readonly nodeCount?: 1 | 3;
}

/**
 * Three nodes as `ferrite dev` starts them: one process each, mutual TLS between them, and every write synced by a
 * quorum before its OK. The leader comes first in `ports`. `settings` are additional ones, as `name=value`.
 */
export async function startFerrite(
  folder: string,
  settings: readonly string[] = [],
  run: Run = {},
): Promise<Peer> {
  const program = run.program ?? (await ferriteProgram());
  const nodes = NODE_OFFSETS.slice(0, run.nodeCount);
  const offsets = nodes.flatMap((node) => PORT_OFFSETS.map((offset) => node + offset));
  const base = await freePortBase(offsets);
  const data = join(folder, "ferrite");
  const args = [program, "dev", "--base-port", String(base), "--data-dir", data];
  args.push("--nodes", String(nodes.length));
  for (const setting of settings) args.push("--set", setting);
  const log = join(folder, "ferrite.log");
  const server = new ServerProcess("ferrite dev", process.execPath, args, log, run.environment);
  const ports = nodes.map((offset) => base + offset);
  const tlsPorts = ports.map((port) => port + TLS_OFFSET);
  const followLeader = (): Promise<void> =>
    waitUntil("election of a leader", START_TIMEOUT_MS, async () => {
      server.assertRunning();
      const leader = await findLeader(ports);
      if (leader === null) return false;
      for (const list of [ports, tlsPorts]) list.unshift(...list.splice(leader, 1));
      return true;
    });
  try {
    await waitUntil("start of ferrite", START_TIMEOUT_MS, async () => {
      server.assertRunning();
      for (const port of ports) await respCall(port, "SET", "ready", "yes");
      return true;
    });
    await followLeader();
  } catch (error) {
    await server.stop();
    throw error;
  }
  return {
    name: nodes.length === 1 ? "ferrite, 1 node" : "ferrite, 3 nodes, mutual TLS",
    version: ferriteVersion(),
    ports,
    tlsPorts,
    ...(nodes.length > 1 && { followLeader }),
    assertRunning: () => server.assertRunning(),
    stop: () => server.stop(),
  };
}

/** The leader's index in `ports`; null unless exactly one node reports that role. */
async function findLeader(ports: readonly number[]): Promise<number | null> {
  const leaders: number[] = [];
  for (const [at, port] of ports.entries()) {
    if ((await infoField(port, "raft", "raft_role")) === "leader") leaders.push(at);
  }
  return leaders.length === 1 ? leaders[0] : null;
}

function ferriteVersion(): string {
  const manifest: { version: string } = JSON.parse(
    readFileSync(join(root, "package.json"), "utf8"),
  );
  return `ferrite ${manifest.version}`;
}
