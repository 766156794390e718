/** Tries whether a port can be listened on, by doing so for a moment. */
import { createServer, type AddressInfo } from "node:net";

/** A port as a setting asks for it. */
export interface WantedPort {
  /** 0 takes any, so it is always free. */
  readonly port: number;
  readonly hosts: readonly string[];
  /** Those of `hosts` whose lack is no reason to stop (`bind -::1`). */
  readonly optionalHosts: readonly string[];
  /** `::` leaves the port of 0.0.0.0 alone. */
  readonly ipv6Only: boolean;
}

/** Errors that say that a machine has no such address: those without IPv6 are many. */
const ADDRESS_LACKING: ReadonlySet<string> = new Set([
  "EADDRNOTAVAIL",
  "EAFNOSUPPORT",
  "EPROTONOSUPPORT",
]);
/** How far up a free port is looked for. */
const FREE_PORT_ATTEMPTS = 1000;
const PORT_MAX = 65_535;

/** What the system says against listening. */
export interface ListenProblem {
  readonly code: string;
  readonly host: string;
  readonly port: number;
  readonly message: string;
}

/** Whether a node does without this address, after `code` came back for it. */
export function mayLack(host: string, code: string, optional: boolean): boolean {
  return ADDRESS_LACKING.has(code) && (optional || host === "::1" || host === "::");
}

/** Null when a node could listen there now. */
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
