import { expect, onTestFailed } from "vitest";
import { RespClient } from "../e2e/harness/resp-client.ts";
import type { LaunchedFerrite } from "../promises/launch.ts";

/** Kills the launcher with SIGKILL, and waits until the node at this port no longer accepts clients. */
export async function expectEndsWithLauncher(
  launcher: LaunchedFerrite,
  port: number,
): Promise<void> {
  const client = await RespClient.connect(port);
  const info = JSON.stringify(await client.call("INFO", "server"));
  client.close();
  const pid = Number(/process_id:(\d+)/.exec(info)![1]);
  onTestFailed(() => void process.kill(pid, "SIGKILL"));
  await launcher.end("SIGKILL");
  const connect = (): Promise<string> =>
    RespClient.connect(port).then(
      (other) => (other.close(), "accepted"),
      (error: Error) => error.message,
    );
  await expect.poll(connect, { timeout: 60_000 }).toContain("ECONNREFUSED");
}
