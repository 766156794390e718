/** Holds a node against the list for production: each point that a machine can judge, and by name those that it can not. */
import type { CheckResult } from "../../engine/commands/views/checkup-view.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { peerTlsFiles } from "../../config/tls-files.ts";
import { isThisMachine, toSet, type CheckedNode } from "./checked-node.ts";
import { fileRightChecks } from "./file-rights.ts";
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
  brakesCheck,
  revocationCheck,
  atRestCheck,
  trailCheck,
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

/** What no program can see from here. */
const MANUAL: readonly CheckResult[] = [
  manual(
    "firewall",
    "peer-port and gossip-port let in the nodes of the cluster only, http-port whoever watches it",
  ),
  manual(
    "secrets",
    "passwords, keys and tokens come from a secret manager, and are changed when somebody leaves",
  ),
  manual(
    "backups",
    "backups are taken, can be restored, and are kept apart from their keys",
    "ferrite backup verify FILE",
  ),
  manual(
    "drills",
    "a certificate was rotated and a user deleted under load, before it was needed",
    "ferrite drill rotate-certs",
  ),
  manual(
    "alarms",
    "somebody is told of failed logins, refused certificates and records that were dropped",
  ),
];

/** Clients from other machines reach a port where nothing is encrypted. */
function plainAddress({ port, bind }: NodeConfig): string | undefined {
  return port === null ? undefined : bind.find((address) => !isThisMachine(address));
}

function isOpen(config: NodeConfig): boolean {
  const hasTls = config.tlsPort !== null && config.tlsBind.some((host) => !isThisMachine(host));
  return hasTls || plainAddress(config) !== undefined;
}

function clientTlsCheck(node: CheckedNode): CheckResult {
  const check = "client-tls";
  const { config } = node;
  const address = plainAddress(config);
  if (address === undefined) return good(check, "other machines reach no port without TLS");
  if (config.requireTls) return good(check, "without TLS only health checks are answered");
  const hasTls = config.tlsPort !== null && config.tlsCertFile !== null;
  return error(check, {
    symptom: `on ${address} passwords and data travel as they are`,
    cause: hasTls
      ? "the port without TLS is open beside the one with it"
      : "there is no certificate for clients",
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
  if (isAsked && tlsAuthClients === "yes") return good(check, "clients have to show a certificate");
  return warning(check, {
    symptom: "clients need no certificate",
    cause: "whoever has a password gets in from everywhere",
    command: isAsked
      ? toSet(node, "tlsAuthClients", "yes")
      : toSet(node, "tlsCaCertFile", "ca.crt"),
  });
}

function peerAuthorityCheck(node: CheckedNode): CheckResult | null {
  const { config } = node;
  const files = peerTlsFiles(config);
  if (files === null) return null;
  const check = "peer-authority";
  const isShared = files.caFile !== null && files.caFile === config.tlsCaCertFile;
  if (!isShared)
    return good(check, "nodes prove to each other who they are, by an authority of their own");
  return warning(check, {
    symptom: "the authority that signs certificates of nodes is also that of clients",
    cause: "who can have a certificate for a client made may have one made for a node",
    command:
      "ferrite certs init --out peer-certs   # then peer-tls-cert-file, peer-tls-key-file, peer-tls-ca-cert-file",
  });
}

function peerInterfaceCheck(node: CheckedNode): CheckResult | null {
  const { peerBind } = node.config;
  if (peerTlsFiles(node.config) === null) return null;
  const check = "peer-interface";
  if (peerBind !== "0.0.0.0" && peerBind !== "::")
    return good(check, "the port for nodes is on one interface");
  return warning(check, {
    symptom: `the port for nodes listens on every interface (${peerBind})`,
    cause: "strangers can not get in, and can take its time",
    command: toSet(node, "peerBind", "ADDRESS"),
  });
}

function tokenCheck(node: CheckedNode): CheckResult | null {
  const { clusterToken, memberJoin, joinToken } = node.config;
  if (peerTlsFiles(node.config) === null) return null;
  const check = "joining";
  if (memberJoin === "auto") {
    const cause =
      "a certificate of the peer authority is all that a stranger's node needs to get all data";
    const command = toSet(node, "memberJoin", "invited");
    return warning(check, { symptom: "every node may join (member-join auto)", cause, command });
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
      "a node of another cluster with the same authority is not told apart before both have data",
    command: toSet(node, "clusterToken", "NAME"),
  });
}

function httpCheck(node: CheckedNode): CheckResult | null {
  const { httpPort, httpBind, httpTls, authToken, authTokenFile } = node.config;
  const check = "http";
  if (httpPort === null) return null;
  if (isThisMachine(httpBind)) return good(check, "HTTP is for this machine only");
  const hasToken = authToken !== "" || authTokenFile !== null;
  if (httpTls) return good(check, "HTTP is over TLS");
  if (!hasToken && node.config.requireTls) {
    return good(check, "from other machines HTTP answers for health and metrics only");
  }
  if (!hasToken) {
    return warning(check, {
      symptom: `passwords that are typed into the console travel as they are to ${httpBind}:${httpPort}`,
      cause: "users can log in there also when no token is set; require-tls yes refuses that",
      command: toSet(node, "httpTls", "yes"),
    });
  }
  return error(check, {
    symptom: `tokens travel as they are to ${httpBind}:${httpPort}`,
    cause: "who reads one on the way may do what it allows",
    command: toSet(node, "httpTls", "yes"),
  });
}

function brakesCheck(node: CheckedNode): CheckResult {
  const { protectedMode, authThrottle } = node.config;
  const check = "brakes";
  if (protectedMode && authThrottle) return good(check, "protected-mode and auth-throttle are on");
  const field = protectedMode ? "authThrottle" : "protectedMode";
  const cause = protectedMode
    ? "passwords can be guessed as fast as the node hashes them"
    : "whoever reaches the port is the default user, as long as that has no password";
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
    cause: "when a key gets into wrong hands, only a new authority would keep it out",
    command: `ferrite certs crl   # then ${toSet(node, "peerTlsCrlFile", "ca.crl")}`,
  });
}

function atRestCheck(node: CheckedNode): CheckResult {
  const check = "at-rest";
  if (node.config.atRestEncryption) return good(check, "log and snapshots are encrypted on disk");
  return warning(check, {
    symptom: "log and snapshots lie on the disk as they are",
    cause: "who gets the disk, or a copy of it, has the data",
    command: toSet(node, "atRestEncryption", "yes"),
  });
}

function trailCheck(node: CheckedNode): CheckResult {
  const { auditEnabled, auditSyslog, auditOtlpUrl, auditWebhookUrl, auditStdout } = node.config;
  const check = "audit";
  if (!auditEnabled) {
    const cause = "nobody can tell afterwards who did what";
    const command = toSet(node, "auditEnabled", "yes");
    return error(check, { symptom: "there is no audit trail", cause, command });
  }
  const isSent =
    auditStdout || [auditSyslog, auditOtlpUrl, auditWebhookUrl].some((url) => url !== null);
  if (isSent) return good(check, "the audit trail is sent elsewhere as well");
  return warning(check, {
    symptom: "the audit trail is on this machine only",
    cause: "who takes over the machine can take it away",
    command: toSet(node, "auditSyslog", "tls://HOST:6514"),
  });
}

function newCommandsCheck(node: CheckedNode): CheckResult {
  const check = "new-commands";
  const policy = node.live?.users.knownCommands?.policy ?? node.config.aclNewCommands;
  if (policy === "deny") return good(check, "an upgrade grants no new commands");
  return warning(check, {
    symptom: "commands that a later version brings count for whoever has their category",
    cause: "an upgrade can allow users more than somebody has decided",
    command: toSet(node, "aclNewCommands", "deny"),
  });
}
