/** Checks that the host names in the settings resolve, with the resolvers that the node uses. */
import { isIP } from "node:net";
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import { parseHostPort } from "../../config/host-port.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { systemResolver, type NameResolver } from "../../cluster/discovery/resolver.ts";
import { shellWord, type CheckedNode } from "./checked-node.ts";
import { error, good } from "./results.ts";

const NAME = "names";
const ANSWER_TIMEOUT_MS = 3000;

interface ConfiguredName {
  readonly setting: string;
  readonly name: string;
  readonly kind: "host" | "service";
}

export async function nameChecks({ config }: CheckedNode): Promise<readonly CheckResult[]> {
  const places = namesIn(config);
  if (places.length === 0)
    return [good(NAME, "the settings contain only IP addresses, no host names")];
  const own = systemResolver(config.seedsDnsServers);
  const system = config.seedsDnsServers.length === 0 ? own : systemResolver([]);
  const results = await Promise.all(
    places.map((place) => lookUp(place, place.setting === "seeds" ? own : system)),
  );
  own.cancel();
  system.cancel();
  const lost = results.filter((result) => result !== null);
  return lost.length > 0
    ? lost
    : [good(NAME, `${places.length} host names in the settings resolve`)];
}

function namesIn(config: NodeConfig): readonly ConfiguredName[] {
  const addresses: readonly (readonly [string, string | null])[] = [
    ...config.peers.map(({ address }) => ["peers", address] as const),
    ["peer-announce", config.peerAnnounce],
    ["client-announce", config.clientAnnounce],
    ["audit-syslog", withoutScheme(config.auditSyslog)],
  ];
  const urls: readonly (readonly [string, string | null])[] = [
    ["audit-otlp-url", config.auditOtlpUrl],
    ["audit-webhook-url", config.auditWebhookUrl],
    ["at-rest-vault-address", config.atRestVaultAddress],
  ];
  const hosts = [
    ...addresses.map(([setting, text]) => [setting, parseHostPort(text ?? "")?.host] as const),
    ...urls.map(([setting, url]) => [setting, url === null ? "" : new URL(url).hostname] as const),
    ...config.seeds.flatMap((seed) =>
      seed.kind === "host" ? [["seeds", seed.host] as const] : [],
    ),
  ];
  const services = config.seeds.flatMap((seed) => (seed.kind === "service" ? [seed.name] : []));
  const places = [
    ...hosts.flatMap(([setting, name = ""]): ConfiguredName[] => {
      const host = name.replace(/^\[|\]$/g, "");
      return host === "" || isIP(host) !== 0 ? [] : [{ setting, name: host, kind: "host" }];
    }),
    ...services.map((name): ConfiguredName => ({ setting: "seeds", name, kind: "service" })),
  ];
  return places.filter((place, at) => places.findIndex(({ name }) => name === place.name) === at);
}

/** Returns null if the name resolves. */
async function lookUp(
  { setting, name, kind }: ConfiguredName,
  resolver: NameResolver,
): Promise<CheckResult | null> {
  const asked = kind === "host" ? resolver.addresses(name) : resolver.services(name);
  const problem = await Promise.race([
    asked.then(() => null, wordsOf),
    new Promise<string>((resolve) => {
      setTimeout(() => resolve("no DNS server responds"), ANSWER_TIMEOUT_MS).unref();
    }),
  ]);
  if (problem === null) return null;
  const word = shellWord(name);
  return error(NAME, {
    symptom: `${setting} names ${name}, which does not resolve`,
    cause: `${problem}; check this machine's DNS servers and hosts file`,
    command:
      kind === "host" ? `getent hosts ${word}; cat /etc/resolv.conf` : `dig +short SRV ${word}`,
  });
}

function wordsOf(error: unknown): string {
  const { code = "" } = error as NodeJS.ErrnoException;
  if (code === "ENOTFOUND" || code === "ENODATA") return "there is no such name";
  return `the DNS servers do not respond (${code})`;
}

function withoutScheme(address: string | null): string | null {
  return address?.replace(/^[a-z]+:\/\//, "") ?? null;
}
