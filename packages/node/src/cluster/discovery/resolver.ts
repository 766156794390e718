/**
 * Resolves names through the system resolver, with its hosts file and search domains, or through configured DNS servers. SRV records always
 * come from DNS and need their full name.
 */
import { Resolver, lookup } from "node:dns/promises";
import { isIP } from "node:net";
import type { HostPort } from "../../config/host-port.ts";

export interface NameResolver {
  /** Rejects if the host has no address. */
  addresses(host: string): Promise<readonly string[]>;
  /** The targets of the SRV records, in order of preference. Rejects if there are none. */
  services(name: string): Promise<readonly HostPort[]>;
  /** Cancels the pending DNS queries. */
  cancel(): void;
}

/** Each server is tried once, because callers repeat the lookup anyway. */
const SERVER_TIMEOUT_MS = 1000;

/** @param servers address[:port] of each DNS server, or empty for the system's */
export function systemResolver(servers: readonly string[]): NameResolver {
  const dns = new Resolver({ timeout: SERVER_TIMEOUT_MS, tries: 1 });
  if (servers.length > 0) dns.setServers(servers);
  const resolve = servers.length > 0 ? (host: string) => askBothFamilies(dns, host) : once(lookUp);
  return {
    addresses: async (host) => (isIP(host) === 0 ? await resolve(host) : [host]),
    services: async (name) => {
      const records = await dns.resolveSrv(name);
      const sorted = records.toSorted((a, b) => a.priority - b.priority || b.weight - a.weight);
      return sorted.map(({ name: host, port }) => ({ host, port }));
    },
    cancel: () => {
      dns.cancel();
    },
  };
}

async function lookUp(host: string): Promise<readonly string[]> {
  return (await lookup(host, { all: true })).map(({ address }) => address);
}

/** Succeeds if either address family has records, because most hosts have only one. */
async function askBothFamilies(dns: Resolver, host: string): Promise<readonly string[]> {
  const [four, six] = await Promise.allSettled([dns.resolve4(host), dns.resolve6(host)]);
  const found = [four, six].flatMap((each) => (each.status === "fulfilled" ? each.value : []));
  if (found.length > 0) return found;
  throw four.status === "rejected" ? four.reason : new Error("the DNS response has no address");
}

/**
 * Shares one pending lookup among concurrent callers. A system lookup cannot be cancelled and blocks while its servers are silent, so
 * repeated lookups would pile up and later deliver stale results first.
 */
export function once<Answer>(
  ask: (question: string) => Promise<Answer>,
): (question: string) => Promise<Answer> {
  const asked = new Map<string, Promise<Answer>>();
  return (question) => {
    const before = asked.get(question);
    if (before !== undefined) return before;
    const answer = ask(question).finally(() => asked.delete(question));
    asked.set(question, answer);
    return answer;
  };
}
