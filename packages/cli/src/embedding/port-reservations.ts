/**
 * Reserves ports for the nodes of this process. Peers must know a node's port before it listens, and the port must stay
 * free while the node is stopped. The ports are therefore below the ephemeral range, in which any outgoing connection
 * could take one, even a client that is reconnecting to the stopped node.
 */
import { randomInt } from "node:crypto";
import { createServer } from "node:net";

export const PORT_MIN = 20_000;
export const PORT_MAX = 29_999;
/** After this many attempts, something other than bad luck is the cause. */
const ATTEMPTS_MAX = 1000;

const reserved = new Set<number>();

/** Finds `count` free ports that this process has not reserved yet. */
export async function reservePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  for (let attempt = 0; ports.length < count; attempt += 1) {
    if (attempt === ATTEMPTS_MAX) {
      releasePorts(ports);
      throw new Error(`there are no ${count} free ports from ${PORT_MIN} to ${PORT_MAX}`);
    }
    const port = randomInt(PORT_MIN, PORT_MAX + 1);
    if (reserved.has(port)) continue;
    reserved.add(port);
    if (await isFree(port)) ports.push(port);
    else reserved.delete(port);
  }
  return ports;
}

export function releasePorts(ports: readonly number[]): void {
  for (const port of ports) reserved.delete(port);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ port, host: "127.0.0.1", exclusive: true }, () => {
      server.close(() => resolve(true));
    });
  });
}
