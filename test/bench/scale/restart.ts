/**
 * The time from restarting a killed server until it serves all its keys, for one Ferrite node and one Redis with an
 * AOF.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { ferriteProgram } from "../../e2e/harness/ferrite-program.ts";

import { freePortBase } from "../peers/free-ports.ts";
import { infoField, waitUntil } from "../peers/peer.ts";
import { REDIS_SERVER } from "../peers/programs.ts";
import { respCall } from "../peers/resp-call.ts";
import { ServerProcess } from "../peers/server-process.ts";
import { fullSettings } from "../settings.ts";
import { median } from "../statistics.ts";
import { fill } from "./sizes.ts";

const START_TIMEOUT_MS = 300_000;
const POLL_MS = 5;

export interface Restarted {
  readonly name: string;
  readonly port: number;
  readonly start: () => ServerProcess;
}

/** Returns the median restart time in ms, by server name. */
export async function measureRestarts(
  folder: string,
  keyCount: number,
  rounds: number,
): Promise<ReadonlyMap<string, number>> {
  const servers = [
    await restartedFerrite(folder),
    await restartedRedis(folder, "redis, AOF as it rewrites it", []),
    await restartedRedis(folder, "redis, AOF of commands", ["--auto-aof-rewrite-percentage", "0"]),
  ];
  for (const server of servers) await fillAndKill(server, keyCount);
  const times = servers.map((): number[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [at, server] of servers.entries()) {
      times[at].push(await timeRestart(server, keyCount));
    }
  }
  return new Map(servers.map(({ name }, at) => [name, median(times[at])]));
}

export async function fillAndKill(server: Restarted, keyCount: number): Promise<void> {
  await timeRestart(server, 0, async () => {
    await fill(server.port, { keyCount, valueBytes: fullSettings.valueBytes });
    // A rewrite's child process would outlive a killed redis-server.
    await waitUntil("the end of a rewrite", START_TIMEOUT_MS, async () => {
      return (await infoField(server.port, "persistence", "aof_rewrite_in_progress")) !== "1";
    });
  });
}

/** Starts the server, returns the time until it has `keyCount` keys, and kills it. */
export async function timeRestart(
  { name, port, start }: Restarted,
  keyCount: number,
  work?: () => Promise<void>,
): Promise<number> {
  const sinceMs = performance.now();
  const server = start();
  try {
    const hasAll = async (): Promise<boolean> =>
      Number(await respCall(port, "DBSIZE")) === keyCount;
    await waitUntil(`start of ${name}`, START_TIMEOUT_MS, hasAll, POLL_MS).catch(
      (error: unknown) => {
        server.assertRunning();
        throw error;
      },
    );
    const tookMs = performance.now() - sinceMs;
    await work?.();
    return tookMs;
  } finally {
    await server.stop("SIGKILL");
  }
}

export async function restartedFerrite(folder: string): Promise<Restarted> {
  const port = await freePortBase([0, 1]);
  const args = [await ferriteProgram(), "start", "--data-dir", join(folder, "restarted")];
  args.push("--port", String(port), "--http-port", String(port + 1));
  const log = join(folder, "restarted.log");
  const start = (): ServerProcess => new ServerProcess("ferrite", process.execPath, args, log);
  return { name: "ferrite", port, start };
}

export async function restartedRedis(
  folder: string,
  name: string,
  more: readonly string[],
): Promise<Restarted> {
  const port = await freePortBase([0]);
  const data = join(folder, `restarted-${port}`);
  mkdirSync(data, { mode: 0o700 });
  const args = ["--port", String(port), "--dir", data, "--bind", "127.0.0.1", "--save", ""];
  args.push("--appendonly", "yes", "--appendfsync", "always", ...more);
  const start = (): ServerProcess => new ServerProcess(name, REDIS_SERVER, args, join(data, "log"));
  return { name, port, start };
}
