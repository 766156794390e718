/** Tests whether a port is available by listening on it briefly. */
import { createServer, type AddressInfo } from "node:net";

export interface WantedPort {
  /** 0 picks any port, so it is always available. */
  readonly port: number;
  readonly hosts: readonly string[];
  /** The hosts that this machine may lack (`bind -::1`). */
  readonly optionalHosts: readonly string[];
  /** Listening on `::` does not claim the IPv4 port. */
  readonly ipv6Only: boolean;
}

/** Errors that mean that the machine lacks the address, as is common without IPv6. */
const ADDRESS_LACKING: ReadonlySet<string> = new Set([
  "EADDRNOTAVAIL",
  "EAFNOSUPPORT",
  "EPROTONOSUPPORT",
]);
const FREE_PORT_ATTEMPTS = 1000;
const PORT_MAX = 65_535;

export interface ListenProblem {
  readonly code: string;
  readonly host: string;
  readonly port: number;
  readonly message: string;
}

/** Whether a node can run without this address after `listen` failed with `code`. */
export function mayLack(host: string, code: string, optional: boolean): boolean {
  return ADDRESS_LACKING.has(code) && (optional || host === "::1" || host === "::");
}

/** Returns null if a node could listen there now. */
export async function listenProblem(wanted: WantedPort): Promise<ListenProblem | null> {
  if (wanted.port === 0) return null;
  for (const host of wanted.hosts) {
    const problem = await tryHost(host, wanted);
    if (problem === null) continue;
    if (!mayLack(host, problem.code, wanted.optionalHosts.includes(host))) return problem;
  }
  return null;
}

/** The next port above the wanted one that is free and not in `except`; null when none is near. */
export async function nextFreePort(
  wanted: WantedPort,
  except: ReadonlySet<number>,
): Promise<number | null> {
  const last = Math.min(wanted.port + FREE_PORT_ATTEMPTS, PORT_MAX);
  for (let port = wanted.port + 1; port <= last; port++) {
    if (!except.has(port) && (await listenProblem({ ...wanted, port })) === null) return port;
  }
  return null;
}

function tryHost(host: string, { port, ipv6Only }: WantedPort): Promise<ListenProblem | null> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (error: NodeJS.ErrnoException & Partial<AddressInfo>) => {
      const { code = "", address = host, message } = error;
      resolve({ code, host: address, port, message });
    });
    server.listen({ host, port, ipv6Only, exclusive: true }, () => {
      server.close(() => resolve(null));
    });
  });
}
