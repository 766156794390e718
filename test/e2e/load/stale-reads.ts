import type { TestCluster } from "../harness/cluster.ts";

/** Every ordered pair of three nodes gets several clients. */
const CLIENTS = 48;

/** Reads each write at another node as soon as it is acknowledged, and counts the reads that do not return it. */
export async function countStaleReads(cluster: TestCluster, writes: number): Promise<number> {
  const size = cluster.nodes.length;
  let stale = 0;
  const run = async (client: number): Promise<void> => {
    const offset = 1 + (Math.floor(client / size) % (size - 1));
    const writer = await cluster.client(client % size);
    const reader = await cluster.client((client + offset) % size);
    try {
      for (let write = client; write < writes; write += CLIENTS) {
        const reply = await writer.call("SET", `fresh:${client}`, String(write));
        if (reply !== "OK") throw new Error(`SET failed: ${JSON.stringify(reply)}`);
        if ((await reader.call("GET", `fresh:${client}`)) !== String(write)) stale++;
      }
    } finally {
      writer.close();
      reader.close();
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, (_, client) => run(client)));
  return stale;
}
