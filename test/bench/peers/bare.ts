import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import type { BareNode } from "../bare/node-main.ts";
import { freePortBase } from "./free-ports.ts";
import { makeCertificate } from "./make-certificate.ts";
import { waitUntil, type Peer } from "./peer.ts";
import { respCall } from "./resp-call.ts";
import { ServerProcess } from "./server-process.ts";

const START_TIMEOUT_MS = 20_000;
const NODE_COUNT = 3;
const program = fileURLToPath(new URL("../bare/node-main.ts", import.meta.url));

/** Three bare nodes (`bare/node-main.ts`), the leader first. They serve only the benchmark's SET, GET, LPUSH and BLPOP. */
export async function startBare(folder: string): Promise<Peer> {
  const base = await freePortBase([0, 1, 2, NODE_COUNT]);
  const certificates = makeCertificate(join(folder, "certs"));
  const ports = Array.from({ length: NODE_COUNT }, (_, at) => base + at);
  const servers: ServerProcess[] = [];
  const outputOf = (port: number): string => join(folder, `${port}.out`);
  const start = (port: number): void => {
    const node: BareNode = {
      isLeader: port === base,
      port,
      leaderPeerPort: base + NODE_COUNT,
      logPath: join(folder, `${port}.log`),
      certificates,
    };
    const args = [program, JSON.stringify(node)];
    servers.push(new ServerProcess(`bare node ${port}`, process.execPath, args, outputOf(port)));
  };
  const peer: Peer = {
    name: "bare Node.js, 3 nodes, mutual TLS",
    version: process.version,
    ports,
    assertRunning: () => {
      for (const server of servers) server.assertRunning();
    },
    stop: async () => {
      await Promise.all(servers.map((server) => server.stop()));
    },
  };
  const until = (check: () => Promise<boolean>): Promise<void> =>
    waitUntil(`start of ${peer.name}`, START_TIMEOUT_MS, () => {
      peer.assertRunning();
      return check();
    });
  try {
    start(base);
    await until(() => Promise.resolve(readFileSync(outputOf(base), "utf8").includes("listening")));
    for (const port of ports.slice(1)) start(port);
    await until(async () => (await respCall(base, "SET", "ready", "yes")) === "OK");
  } catch (error) {
    await peer.stop();
    throw error;
  }
  return peer;
}
