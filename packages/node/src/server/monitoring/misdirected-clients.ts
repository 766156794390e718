/**
 * Notices cluster clients on a standalone port. Other libraries ask for the topology too, to find out what kind of server this is,
 * and then go on to use it. A cluster client repeats the request, or closes the connection.
 */
import type { ClientPorts } from "../../cluster/transport/codec/hello.ts";
import { LogLimiter } from "../../platform/logging/log-limiter.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { ClientView } from "../../security/client/client-view.ts";

/** The log has one line in this interval, and the doctor reports a client for as long. */
export const MISDIRECTED_REPORT_MS = 600_000;
/** A connection that closes later than this after the refusal was of use to its client. */
export const GIVING_UP_MS_MAX = 5000;

const OF_CLUSTER_CLIENTS = /^(?:cluster\|(?:slots|shards|nodes)|readonly)$/;
/** The commands with which cluster clients end their discovery. */
const OF_DISCOVERY = /^(?:cluster\||client\||info$|quit$|readonly$)/;

interface Refusal {
  readonly command: string;
  /** The connection's number of commands at that time. */
  readonly commandCount: number;
  readonly atMs: number;
}

/** Such as `7379, or 7380 with TLS`. Null if the node has no cluster port. */
export function clusterPortsText({ plain, tls }: ClientPorts): string | null {
  const ports = [...(plain === null ? [] : [plain]), ...(tls === null ? [] : [`${tls} with TLS`])];
  return ports.length === 0 ? null : ports.join(", or ");
}

export class MisdirectedClients {
  readonly #logger: ServerLogger;
  readonly #nowMs: () => number;
  readonly #clusterPorts: () => ClientPorts;
  readonly #refusals = new WeakMap<ClientView, Refusal>();
  readonly #limiter = new LogLimiter(MISDIRECTED_REPORT_MS);
  #latest: { readonly address: string; readonly atMs: number } | null = null;

  constructor(logger: ServerLogger, nowMs: () => number, clusterPorts: () => ClientPorts) {
    this.#clusterPorts = clusterPorts;
    this.#logger = logger;
    this.#nowMs = nowMs;
  }

  /** The address of the latest such client, or null if there was none recently. */
  get recentAddress(): string | null {
    const latest = this.#latest;
    if (latest === null || this.#nowMs() - latest.atMs >= MISDIRECTED_REPORT_MS) return null;
    return latest.address;
  }

  refused(client: ClientView, command: string): void {
    if (!OF_CLUSTER_CLIENTS.test(command)) return;
    const { commandCount } = client;
    const before = this.#refusals.get(client);
    if (before?.command === command && before.commandCount === commandCount - 1)
      this.#report(client);
    this.#refusals.set(client, { command, commandCount, atMs: this.#nowMs() });
  }

  left(client: ClientView): void {
    const refusal = this.#refusals.get(client);
    if (refusal === undefined) return;
    this.#refusals.delete(client);
    const isSoon = this.#nowMs() - refusal.atMs <= GIVING_UP_MS_MAX;
    if (isSoon && OF_DISCOVERY.test(client.lastCommandName)) this.#report(client);
  }

  #report({ address, localAddress }: ClientView): void {
    const atMs = this.#nowMs();
    this.#latest = { address, atMs };
    const passed = this.#limiter.pass("", atMs);
    if (passed === null) return;
    const ports = clusterPortsText(this.#clusterPorts());
    const advice =
      ports === null
        ? "set cluster-client-port or cluster-client-tls-port on every node and point the client at those ports"
        : `point the client at the cluster port of each node, which on this node is ${ports}`;
    this.#logger.warn(
      { address, localAddress, ...passed },
      `a Redis Cluster client was refused on a standalone port; ${advice}`,
    );
  }
}
