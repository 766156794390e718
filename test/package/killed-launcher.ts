import { realpathSync } from "node:fs";
import { expect, onTestFailed } from "vitest";
import { findProgram } from "../e2e/harness/program.ts";
import { RespClient } from "../e2e/harness/resp-client.ts";
import type { LaunchedFerrite } from "../promises/launch.ts";

/** The JavaScript file of `npm` or `npx`. */
export function scriptOf(command: "npm" | "npx"): string {
  return realpathSync(findProgram(command)!);
}

export async function processIdOfNode(port: number): Promise<number> {
  const client = await RespClient.connect(port);
  const info = JSON.stringify(await client.call("INFO", "server"));
  client.close();
  return Number(/process_id:(\d+)/.exec(info)![1]);
}

/** Sends the signal to the launcher alone, and waits until the nodes at these ports no longer accept clients. */
export async function expectEndsWithLauncher(
  launcher: LaunchedFerrite,
  signal: NodeJS.Signals,
  ports: readonly number[],
): Promise<void> {
  const pids = await Promise.all(ports.map(processIdOfNode));
  onTestFailed(() => pids.forEach((pid) => process.kill(pid, "SIGKILL")));
  await launcher.end(signal);
  for (const port of ports) {
    const connect = (): Promise<string> =>
      RespClient.connect(port).then(
        (other) => (other.close(), "accepted"),
        (error: Error) => error.message,
      );
    await expect.poll(connect, { timeout: 60_000 }).toContain("ECONNREFUSED");
  }
}
