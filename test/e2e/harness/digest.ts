/** A digest of a node's data, which is equal on nodes that have the same keys and values. */
import { createHash } from "node:crypto";
import { until, type TestCluster } from "./cluster.ts";
import { RespError, type RespClient, type RespValue } from "./resp-client.ts";

const KEYS_PER_SCAN = "5000";

export interface Digest {
  readonly keys: number;
  /** The XOR of a hash of each key and its value, so it does not depend on the order of SCAN. */
  readonly hash: string;
}

/** Digests a node's local keys that match the pattern. They must not be written meanwhile. */
export async function digest(cluster: TestCluster, node: number, pattern = "*"): Promise<Digest> {
  const client = await cluster.client(node);
  try {
    await client.call("FERRITE.CONSISTENCY", "local");
    const sum = Buffer.alloc(32);
    const seen = new Set<string>();
    let cursor = "0";
    do {
      const scan = ["SCAN", cursor, "MATCH", pattern, "COUNT", KEYS_PER_SCAN];
      const reply = await callWithRetry(client, scan);
      const [next, found] = reply as [string, string[]];
      cursor = next;
      const keys = found.filter((key) => !seen.has(key));
      if (keys.length === 0) continue;
      const values = (await callWithRetry(client, ["MGET", ...keys])) as readonly (string | null)[];
      for (const [position, key] of keys.entries()) {
        seen.add(key);
        addHash(sum, key, values[position] ?? "");
      }
    } while (cursor !== "0");
    return { keys: seen.size, hash: sum.toString("hex") };
  } finally {
    client.close();
  }
}

/**
 * Retries on CLUSTERDOWN. After a stall or a clock step, a node briefly rejects all requests until its ACL state is current again, and
 * reading a large dataset takes long enough to run into that.
 */
async function callWithRetry(client: RespClient, words: readonly string[]): Promise<RespValue> {
  let reply: RespValue = null;
  await until(`${words[0]} succeeds`, async () => {
    reply = await client.call(...words);
    if (!(reply instanceof RespError)) return true;
    if (reply.text.startsWith("CLUSTERDOWN")) return false;
    throw new Error(reply.text);
  });
  return reply;
}

function addHash(sum: Buffer, key: string, value: string): void {
  const hash = createHash("sha256").update(`${key.length} ${key} ${value}`).digest();
  for (let at = 0; at < sum.length; at++) sum[at] = sum[at] ^ hash[at];
}
