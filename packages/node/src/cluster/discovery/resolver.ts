/**
 * Looks up names: by the system, with its hosts file and search domains, or at DNS servers of our own choice. SRV records
 * are always asked for from DNS, by their full name.
 */
import { Resolver, lookup } from "node:dns/promises";
import { isIP } from "node:net";
import type { HostPort } from "../../config/host-port.ts";

export interface NameResolver {
  /** Addresses of a host. Rejects when there are none. */
  addresses(host: string): Promise<readonly string[]>;
  /** What SRV records say, the preferred first. Rejects when there are none. */
  services(name: string): Promise<readonly HostPort[]>;
  /** Ends what is being asked. */
  cancel(): void;
}

/** Each server is asked once: whoever needs an answer looks again. */
const SERVER_TIMEOUT_MS = 1000;

/** @param servers address[:port] each; empty: those of the system */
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

/** A host has addresses when it has any: most have none of one family. */
async function askBothFamilies(dns: Resolver, host: string): Promise<readonly string[]> {
  const [four, six] = await Promise.allSettled([dns.resolve4(host), dns.resolve6(host)]);
  const found = [four, six].flatMap((each) => (each.status === "fulfilled" ? each.value : []));
  if (found.length > 0) return found;
  throw four.status === "rejected" ? four.reason : new Error("the DNS response has no address");
}

/**
 * Whoever asks what is being asked already gets the same answer. The system's own look-up can not be ended and takes as long as
 * its servers are silent: a node that looks again and again would pile up thousands, and get old answers first afterwards.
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
