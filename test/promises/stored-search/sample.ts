/** A node whose data directory holds search indexes. */
import { Redis } from "ioredis";
import { until } from "../../e2e/harness/cluster.ts";
import { freeClusterPorts, LaunchedFerrite } from "../launch.ts";

export type Ask = (line: string) => Promise<unknown>;

export const SCHEMA = "PREFIX 1 doc: SCHEMA t TEXT u TEXT";

/** Runs `program` on the data in `folder` during `use`, and then kills it, so that the last writes are only in the log. */
export async function withNode(
  program: string,
  folder: string,
  use: (ask: Ask, client: Redis) => Promise<void>,
): Promise<void> {
  const { clients, http } = await freeClusterPorts(1);
  const settings = `--dir data --node-name alone --log-segment-bytes 1mb --port ${clients[0]} --http-port ${http[0]}`;
  const words = ["start", ...settings.split(" ")];
  const ferrite = await LaunchedFerrite.start({ program, folder, words, httpPorts: http });
  const client = new Redis({ port: clients[0], protocol: 2 });
  const ask: Ask = (line) => {
    const [command, ...rest] = line.split(" ");
    return client.call(command, ...rest);
  };
  try {
    await use(ask, client);
  } finally {
    client.disconnect();
    await ferrite.end("SIGKILL");
  }
}

/** Waits for this feature level, which a node reaches shortly after its start. */
export async function reachLevel(ask: Ask, level: number): Promise<void> {
  await until("the feature level has risen", async () => {
    const status = (await ask("FERRITE.STATUS")) as unknown[];
    return Number(status[status.indexOf("feature_level") + 1]) >= level;
  });
}
