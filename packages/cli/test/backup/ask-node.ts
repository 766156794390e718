import { NodeSession } from "../../src/connection/node-session.ts";
import type { RespValue, Word } from "../../src/connection/resp-value.ts";

/** Sends requests to a local node and returns the replies, with strings as latin1. */
export async function askNode(
  port: string,
  ...requests: (readonly Word[])[]
): Promise<readonly RespValue[]> {
  const session = new NodeSession(
    { host: "127.0.0.1", port: Number(port) },
    { tls: null, timeoutMs: 60_000, encoding: "latin1" },
  );
  try {
    return await session.ask(requests);
  } finally {
    session.close();
  }
}
