/** Finds valid settings that work badly together. Startup already rejects invalid combinations. */
import { isIP } from "node:net";
import { hostname } from "node:os";
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import { formatHostPort, parseHostPort } from "../../config/host-port.ts";
import { isThisMachine, toSet, type CheckedNode } from "./checked-node.ts";
import { good, warning, type Found } from "./results.ts";

const SETTINGS_CHECK = "settings";

export function settingChecks(node: CheckedNode): readonly CheckResult[] {
  const found = [
    waitCheck(node),
    stalenessCheck(node),
    announceCheck(node),
    peerAddressCheck(node),
    protectedCheck(node),
  ];
  const conflicts = found.filter((each) => each !== null);
  if (conflicts.length > 0) return conflicts.map((each) => warning(SETTINGS_CHECK, each));
  return [good(SETTINGS_CHECK, "no settings conflict")];
}

/** The longest election timeout, which is drawn from [t, 2t). */
function electionMs({ config }: CheckedNode): number {
  return 2 * config.electionTimeoutMs;
}

function waitCheck(node: CheckedNode): Found | null {
  const { proposalTimeoutMs, electionTimeoutMs } = node.config;
  const neededMs = 2 * electionMs(node);
  if (proposalTimeoutMs >= neededMs) return null;
  return {
    symptom: `proposal-timeout-ms is ${proposalTimeoutMs}, election-timeout-ms ${electionTimeoutMs}`,
    cause:
      "writes time out before a new leader can be elected, so clients see errors at every " +
      "failover",
    command: toSet(node, "proposalTimeoutMs", String(Math.max(neededMs, 10_000))),
  };
}

function stalenessCheck(node: CheckedNode): Found | null {
  const { aclMaxStalenessMs, electionTimeoutMs } = node.config;
  const neededMs = 2 * electionMs(node);
  if (aclMaxStalenessMs === 0 || aclMaxStalenessMs >= neededMs) return null;
  return {
    symptom: `acl-max-staleness-ms is ${aclMaxStalenessMs}, election-timeout-ms ${electionTimeoutMs}`,
    cause:
      "a node rejects all requests after that long without a leader, so every failover also " +
      "interrupts reads",
    command: toSet(node, "aclMaxStalenessMs", String(neededMs)),
  };
}

/** An address on which other machines can reach a client port. */
function openAddress({ bind, tlsBind, tlsPort }: CheckedNode["config"]): string | undefined {
  return [...bind, ...(tlsPort === null ? [] : tlsBind)].find((address) => !isThisMachine(address));
}

function announceCheck(node: CheckedNode): Found | null {
  const { bind, clientAnnounce } = node.config;
  const open = openAddress(node.config);
  const host = parseHostPort(clientAnnounce)?.host ?? "";
  if (open === undefined || !isThisMachine(host)) return null;
  const reachable = open === "0.0.0.0" || open === "::" ? hostname() : open;
  // The plaintext port may listen on loopback only.
  const openPort = bind.includes(open) ? node.config.port : null;
  const port = openPort ?? node.config.tlsPort ?? parseHostPort(clientAnnounce)?.port ?? 6379;
  return {
    symptom: `clients reach this node on ${open}, but it announces ${clientAnnounce}`,
    cause:
      "a remote client that asks for the members (`CLUSTER NODES`, `ferrite status`) is " +
      "directed to its own machine",
    command: toSet(node, "clientAnnounce", formatHostPort({ host: reachable, port })),
  };
}

/** Only IP addresses count, because a name may resolve to this machine. */
function peerAddressCheck(node: CheckedNode): Found | null {
  const { peerAnnounce, peers, seeds } = node.config;
  const remote = [
    ...peers.map(({ address }) => parseHostPort(address)?.host ?? ""),
    ...seeds.flatMap((seed) => (seed.kind === "host" ? [seed.host] : [])),
  ].find((host) => isIP(host) !== 0 && !isThisMachine(host));
  if (remote === undefined || !isThisMachine(parseHostPort(peerAnnounce)?.host ?? "")) return null;
  return {
    symptom: `this node announces ${peerAnnounce} to its peers, but one of them is at ${remote}`,
    cause: "other machines cannot connect to a loopback address, so the node receives no data",
    command: toSet(node, "nodeAddress", "ADDRESS"),
  };
}

/** Explains why remote clients are rejected although the port is open. */
function protectedCheck({ config, live }: CheckedNode): Found | null {
  const { protectedMode } = config;
  const open = openAddress(config);
  if (open === undefined || !protectedMode || live === null) return null;
  const hasPassword = live.users.all().some((user) => user.isEnabled && user.passwords.length > 0);
  if (hasPassword || live.users.get("default")?.hasNoPassword !== true) return null;
  return {
    symptom: `the port is open on ${open}, and clients from other machines are rejected (DENIED)`,
    cause: "no user has a password, and protected-mode serves only local clients until one does",
    command: "ferrite user passwd default --generate   # local clients then need the password too",
  };
}
