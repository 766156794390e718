/** Checks a node against the production security checklist, and lists the items that need manual review. */
import { isIP } from "node:net";
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import { parseHostPort } from "../../config/host-port.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { peerTlsFiles } from "../../config/tls-files.ts";
import { isThisMachine, toSet, type CheckedNode } from "./checked-node.ts";
import { fileRightChecks } from "./permission-checks.ts";
import { error, good, manual, warning } from "./results.ts";
import { userChecks } from "./user-checks.ts";

type Check = (node: CheckedNode) => CheckResult | null;

const CHECKS: readonly Check[] = [
  clientTlsCheck,
  clientCertificateCheck,
  peerAuthorityCheck,
  peerInterfaceCheck,
  tokenCheck,
  httpCheck,
  loginProtectionCheck,
  revocationCheck,
  atRestCheck,
  auditConfigCheck,
  newCommandsCheck,
];

export async function securityChecks(node: CheckedNode): Promise<readonly CheckResult[]> {
  const judged = CHECKS.map((check) => check(node)).filter((result) => result !== null);
  return [
    ...userChecks(node, isOpen(node.config)),
    ...judged,
    ...(await fileRightChecks(node)),
    ...MANUAL,
  ];
}

const MANUAL = Object.entries({
  firewall:
    "peer-port and gossip-port are reachable only from cluster nodes, and http-port only from " +
    "systems that need it",
  secrets:
    "passwords, keys and tokens come from a secret manager, and are rotated when staff leave",
  backups:
    "backups are taken, pass `ferrite backup verify`, and are stored separately from their keys",
  drills:
    "certificate rotation and user deletion have been rehearsed under load; " +
    "`ferrite drill` rehearses failures on a cluster of `ferrite dev`",
  alarms: "alerts are set up for failed logins, rejected certificates and dropped audit records",
}).map(([check, item]) => manual(check, item));

/** A non-loopback address with a plaintext port, if there is one. */
function plainAddress({
  port,
  sentinelPort,
  clusterClientPort,
  bind,
}: NodeConfig): string | undefined {
  return (port ?? sentinelPort ?? clusterClientPort) === null
    ? undefined
    : bind.find((address) => !isThisMachine(address));
}

function isOpen(config: NodeConfig): boolean {
  const hasTls = config.tlsPort !== null && config.tlsBind.some((host) => !isThisMachine(host));
  return hasTls || plainAddress(config) !== undefined;
}

function clientTlsCheck(node: CheckedNode): CheckResult {
  const check = "client-tls";
  const { config } = node;
  const address = plainAddress(config);
  if (address === undefined)
    return good(check, "no plaintext port is reachable from other machines");
  if (config.requireTls) return good(check, "the plaintext port serves only health checks");
  const hasTls = config.tlsPort !== null && config.tlsCertFile !== null;
  return error(check, {
    symptom: `passwords and data are sent unencrypted on ${address}`,
    cause: hasTls
      ? "the plaintext port is open in addition to the TLS port"
      : "no certificate is configured for client connections",
    command: hasTls
      ? toSet(node, "requireTls", "yes")
      : `ferrite certs init && ferrite certs node ${config.nodeName}   # then tls-cert-file, tls-key-file and require-tls yes`,
  });
}

function clientCertificateCheck(node: CheckedNode): CheckResult | null {
  const { tlsPort, tlsCaCertFile, tlsCaCertDirectory, tlsAuthClients, tlsCertFile } = node.config;
  const check = "client-certificates";
  if (tlsPort === null || tlsCertFile === null || !isOpen(node.config)) return null;
  const isAsked = tlsCaCertFile !== null || tlsCaCertDirectory !== null;
  if (isAsked && tlsAuthClients === "yes") return good(check, "clients must present a certificate");
  return warning(check, {
    symptom: "clients need no certificate",
    cause: "a password alone is enough to connect from anywhere",
    command: isAsked
      ? toSet(node, "tlsAuthClients", "yes")
      : toSet(node, "tlsCaCertFile", "CA_FILE"),
  });
}

function peerAuthorityCheck(node: CheckedNode): CheckResult | null {
  const { config } = node;
  const files = peerTlsFiles(config);
  if (files === null) return null;
  const check = "peer-authority";
  const isShared = files.caFile !== null && files.caFile === config.tlsCaCertFile;
  if (!isShared) return good(check, "nodes authenticate each other with a dedicated CA");
  return warning(check, {
    symptom: "node and client certificates are signed by the same CA",
    cause:
      "anyone who can obtain a client certificate may also be able to obtain a node certificate",
    command:
      "ferrite certs init --out peer-certs   # then peer-tls-cert-file, peer-tls-key-file, peer-tls-ca-cert-file",
  });
}

function peerInterfaceCheck(node: CheckedNode): CheckResult | null {
  const { peerBind } = node.config;
  if (peerTlsFiles(node.config) === null) return null;
  const check = "peer-interface";
  if (peerBind !== "0.0.0.0" && peerBind !== "::")
    return good(check, "the peer port listens on one interface");
  const host = parseHostPort(node.config.peerAnnounce)?.host ?? "";
  return warning(check, {
    symptom: `the peer port listens on every interface (${peerBind})`,
    cause: "unauthenticated clients cannot get in, but they can consume CPU time",
    command: toSet(node, "peerBind", isIP(host) === 0 ? "ADDRESS" : host),
  });
}

function tokenCheck(node: CheckedNode): CheckResult | null {
  const { clusterToken, memberJoin, joinToken } = node.config;
  if (peerTlsFiles(node.config) === null) return null;
  const check = "joining";
  if (memberJoin === "auto") {
    const cause = "any node with a certificate from the peer CA can join and receive all data";
    const command = toSet(node, "memberJoin", "invited");
    return warning(check, { symptom: "any node may join (member-join auto)", cause, command });
  }
  if (clusterToken !== "") {
    return good(
      check,
      joinToken === "" ? "nodes join by invitation" : "nodes join by invitation or token",
    );
  }
  return warning(check, {
    symptom: "cluster-token is not set",
    cause:
      "a node of another cluster with the same CA cannot be distinguished until both clusters " +
      "have data; all nodes must get the same token at the same time",
    command: toSet(node, "clusterToken", "NAME"),
  });
}

function httpCheck(node: CheckedNode): CheckResult | null {
  const { httpPort, httpBind, httpTls, authToken, authTokenFile } = node.config;
  const check = "http";
  if (httpPort === null) return null;
  if (isThisMachine(httpBind)) return good(check, "HTTP is reachable only from this machine");
  const hasToken = authToken !== "" || authTokenFile !== null;
  if (httpTls) return good(check, "HTTP uses TLS");
  if (!hasToken && node.config.requireTls) {
    return good(check, "other machines can only access health checks and metrics over HTTP");
  }
  if (!hasToken) {
    return warning(check, {
      symptom: `passwords entered in the console are sent unencrypted to ${httpBind}:${httpPort}`,
      cause:
        "users can log in to the console even if no token is set; require-tls yes prevents that",
      command: toSet(node, "httpTls", "yes"),
    });
  }
  return error(check, {
    symptom: `tokens are sent unencrypted to ${httpBind}:${httpPort}`,
    cause: "anyone who intercepts a token gets its permissions",
    command: toSet(node, "httpTls", "yes"),
  });
}

function loginProtectionCheck(node: CheckedNode): CheckResult {
  const { protectedMode, authThrottle } = node.config;
  const check = "brakes";
  if (protectedMode && authThrottle) return good(check, "protected-mode and auth-throttle are on");
  const field = protectedMode ? "authThrottle" : "protectedMode";
  const cause = protectedMode
    ? "passwords can be guessed as fast as the node hashes them"
    : "any client that reaches the port is the default user, as long as that user has no " +
      "password";
  const symptom = `${protectedMode ? "auth-throttle" : "protected-mode"} is off`;
  return warning(check, { symptom, cause, command: toSet(node, field, "yes") });
}

function revocationCheck(node: CheckedNode): CheckResult | null {
  const { tlsCrlFile, peerTlsCrlFile } = node.config;
  if (peerTlsFiles(node.config) === null) return null;
  const check = "revocation-lists";
  if (tlsCrlFile !== null || peerTlsCrlFile !== null)
    return good(check, "certificates can be revoked");
  return warning(check, {
    symptom: "there is no revocation list",
    cause: "if a key is compromised, only replacing the CA would lock it out",
    command: "ferrite certs crl   # then copy the list to every node and set peer-tls-crl-file",
  });
}

function atRestCheck(node: CheckedNode): CheckResult {
  const check = "at-rest";
  if (node.config.atRestEncryption) return good(check, "log and snapshots are encrypted on disk");
  return warning(check, {
    symptom: "log and snapshots are stored unencrypted",
    cause: "anyone with the disk, or a copy of it, can read the data",
    command: toSet(node, "atRestEncryption", "yes"),
  });
}

function auditConfigCheck(node: CheckedNode): CheckResult {
  const { auditEnabled, auditSyslog, auditOtlpUrl, auditWebhookUrl, auditStdout } = node.config;
  const check = "audit";
  if (!auditEnabled) {
    const cause = "actions cannot be traced to a user afterwards";
    const command = toSet(node, "auditEnabled", "yes");
    return error(check, { symptom: "the audit log is disabled", cause, command });
  }
  if ([auditSyslog, auditOtlpUrl, auditWebhookUrl].some((url) => url !== null))
    return good(check, "the audit log is also sent to a remote sink");
  if (auditStdout) {
    const text =
      "the audit log is also written to standard output; it leaves this machine only if the " +
      "journal or a log collector forwards it";
    return good(check, text);
  }
  return warning(check, {
    symptom: "the audit log is stored only on this machine",
    cause: "an attacker who controls the machine can delete it",
    command: toSet(node, "auditSyslog", "tls://HOST:6514"),
  });
}

function newCommandsCheck(node: CheckedNode): CheckResult {
  const check = "new-commands";
  const policy = node.live?.users.knownCommands?.policy ?? node.config.aclNewCommands;
  if (policy === "deny") return good(check, "an upgrade grants no new commands");
  return warning(check, {
    symptom: "commands added by a later version are granted to every user who has their category",
    cause: "an upgrade can widen users' permissions without review",
    command: toSet(node, "aclNewCommands", "deny"),
  });
}
