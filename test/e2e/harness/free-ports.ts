/**
 * Ports for servers that have to know each other's before they start, and that come back to them when they are started
 * again. The system must not give them to somebody else meanwhile: so they lie below the range from which it takes
 * ports for outgoing connections and for "any free port".
 */
import { createServer } from "node:net";

/** Linux takes 32,768 and above by default. Embedded clusters take theirs from 20,000 on, and know nothing of `takePort`. */
const FIRST = 11_000;
const LAST = 20_000;
const ATTEMPTS_MAX = 1_000;

/** Never handed out twice by one process: a server that is down for a while keeps its port. */
const handedOut = new Set<number>();

/** Ports on 127.0.0.1 that nobody listens on, and that no other test run is given while this process lives. Throws when there are none. */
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

/** One to try `takePort` with. */
export function randomPort(): number {
  return FIRST + Math.floor(Math.random() * (LAST - FIRST));
}

/** False when somebody listens there, or has been given it. */
export async function takePort(port: number): Promise<boolean> {
  if (handedOut.has(port) || !(await isFreePort(port)) || !(await isReserved(port))) return false;
  handedOut.add(port);
  return true;
}

/**
 * Suites run beside each other, and a port of a server that is down for a while looks free. So each has a socket that goes by its
 * name and not by a file: Linux keeps those for each network, as it does with ports, and lets them go with the process.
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

/** Nobody listens on this port of 127.0.0.1 now. */
function isFreePort(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ host: "127.0.0.1", port, exclusive: true }, () => {
      server.close(() => resolve(true));
    });
  });
}
