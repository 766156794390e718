/** A complete single-node cluster in the test's process. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { parseConfig } from "../../../src/config/index.ts";
import { startNode } from "../../../src/app/startup/start-node.ts";
import { RawClient } from "../../server/redis/support/raw-client.ts";

/** The node and its clients are closed when the test ends. */
export async function clientsOfLoneNode(
  count: number,
  settings: Readonly<Record<string, string>> = {},
): Promise<readonly RawClient[]> {
  const directory = mkdtempSync(join(tmpdir(), "ferrite-lone-node-"));
  const given = {
    dir: join(directory, "data"),
    port: "auto",
    bind: "127.0.0.1",
    "http-port": "no",
    "peer-port": "no",
    ...settings,
  };
  const flags = Object.entries(given).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  const node = await startNode({ config: parseConfig({ flags }, host).config });
  const port = Number(node.addresses.resp[0].split(":").at(-1));
  const clients = await Promise.all(Array.from({ length: count }, () => RawClient.connect(port)));
  onTestFinished(async () => {
    for (const client of clients) client.destroy();
    await node.stop();
    rmSync(directory, { recursive: true, force: true });
  });
  return clients;
}
