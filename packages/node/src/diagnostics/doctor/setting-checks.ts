/** Finds valid settings that work badly together. Startup already rejects invalid combinations. */
import type { CheckResult } from "../../engine/commands/views/checkup-view.ts";
import { parseHostPort } from "../../config/host-port.ts";
import { isThisMachine, redisCli, toSet, type CheckedNode } from "./checked-node.ts";
import { good, warning, type Found } from "./results.ts";

const SETTINGS_CHECK = "settings";

export function settingChecks(node: CheckedNode): readonly CheckResult[] {
  const found = [waitCheck(node), stalenessCheck(node), announceCheck(node), protectedCheck(node)];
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

function announceCheck(node: CheckedNode): Found | null {
  const { bind, tlsBind, clientAnnounce } = node.config;
  const open = [...bind, ...tlsBind].find((address) => !isThisMachine(address));
  const host = parseHostPort(clientAnnounce)?.host ?? "";
  if (open === undefined || !isThisMachine(host)) return null;
  return {
    symptom: `clients reach this node on ${open}, but it announces ${clientAnnounce}`,
    cause:
      "a remote client that asks for the members (`CLUSTER NODES`, `ferrite status`) is " +
      "directed to its own machine",
    command: toSet(node, "clientAnnounce", `HOST:${parseHostPort(clientAnnounce)?.port ?? 6379}`),
  };
}

/** Explains why remote clients are rejected although the port is open. */
function protectedCheck({ config, live }: CheckedNode): Found | null {
  const { bind, tlsBind, protectedMode } = config;
  const open = [...bind, ...tlsBind].find((address) => !isThisMachine(address));
  if (open === undefined || !protectedMode || live === null) return null;
  const hasPassword = live.users.all().some((user) => user.isEnabled && user.passwords.length > 0);
  if (hasPassword || live.users.get("default")?.hasNoPassword !== true) return null;
  return {
    symptom: `the port is open on ${open}, and clients from other machines are rejected (DENIED)`,
    cause: "no user has a password, and protected-mode serves only local clients until one does",
    command:
      `ferrite user passwd default --generate   # ${redisCli(config)} will then need the ` +
      "password too",
  };
}
