/**
 * Ports for servers that must know each other's ports in advance and keep them across restarts. They lie below the
 * ephemeral range, so that the system does not assign them meanwhile.
 */
import { createServer } from "node:net";

/** Linux's ephemeral range starts at 32,768. Embedded clusters use ports from 20,000 and do not call `takePort`. */
const FIRST = 11_000;
const LAST = 20_000;
const ATTEMPTS_MAX = 1_000;

/** A process never returns a port twice, so that a stopped server keeps its port. */
const handedOut = new Set<number>();

/**
 * Returns unused ports on 127.0.0.1, reserved against other test runs until this process exits. Throws if it finds too
 * few.
 */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let attempt = 0; ports.length < count; attempt++) {
    if (attempt === ATTEMPTS_MAX) throw new Error(`no ${count} free ports in ${FIRST} to ${LAST}`);
    const port = randomPort();
    if (!(await takePort(port))) continue;
    ports.push(port);
  }
  return ports;
}

/** Returns a candidate port for `takePort`. */
export function randomPort(): number {
  return FIRST + Math.floor(Math.random() * (LAST - FIRST));
}

/** Reserves a port. Returns false if it is in use or already reserved. */
export async function takePort(port: number): Promise<boolean> {
  if (handedOut.has(port) || !(await isFreePort(port)) || !(await isReserved(port))) return false;
  handedOut.add(port);
  return true;
}

/**
 * Reserves a port across parallel suites with an abstract Unix socket, since a stopped server's port looks free. Linux
 * scopes these sockets to the network namespace and releases them when the process exits.
 */
function isReserved(port: number): Promise<boolean> {
  if (process.platform !== "linux") return Promise.resolve(true);
  return new Promise((resolve) => {
    const holder = createServer();
    holder.unref();
    holder.once("error", () => resolve(false));
    holder.listen(`\0ferrite-test-port-${port}`, () => resolve(true));
  });
}

function isFreePort(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ host: "127.0.0.1", port, exclusive: true }, () => {
      server.close(() => resolve(true));
    });
  });
}
