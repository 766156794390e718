/** Checks that the host names in the settings resolve, with the resolvers that the node uses. */
import { setTimeout as sleep } from "node:timers/promises";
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
  const hostIn = (address: string | null): string => parseHostPort(address ?? "")?.host ?? "";
  const hostAt = (url: string | null): string => (url === null ? "" : new URL(url).hostname);
  const hosts = [
    ...config.peers.map(({ address }) => ["peers", hostIn(address)]),
    ["peer-announce", hostIn(config.peerAnnounce)],
    ["client-announce", hostIn(config.clientAnnounce)],
    ["audit-syslog", hostIn(config.auditSyslog?.replace(/^[a-z]+:\/\//, "") ?? null)],
    ["audit-otlp-url", hostAt(config.auditOtlpUrl)],
    ["audit-webhook-url", hostAt(config.auditWebhookUrl)],
    ["at-rest-vault-address", hostAt(config.atRestVaultAddress)],
    ...config.seeds.map((seed) => ["seeds", seed.kind === "host" ? seed.host : ""]),
  ];
  const places: ConfiguredName[] = [];
  for (const [setting, host] of hosts) {
    const name = host.replace(/^\[|\]$/g, "");
    if (name !== "" && isIP(name) === 0) places.push({ setting, name, kind: "host" });
  }
  for (const seed of config.seeds) {
    if (seed.kind === "service")
      places.push({ setting: "seeds", name: seed.name, kind: "service" });
  }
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
    sleep(ANSWER_TIMEOUT_MS, "no DNS server responds", { ref: false }),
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
