/** Checks the certificates that a running node uses, or those in the files of a stopped node. */
import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { endsSoon, NOTICE_DAYS, type Validity } from "../../platform/tls/expiry-watch.ts";
import { inspectCredentials } from "../../platform/tls/inspect.ts";
import type { CredentialHealth, CredentialUse } from "../../platform/tls/live-credentials.ts";
import type { TlsFiles } from "../../platform/tls/source.ts";
import { certificateDaysLeft } from "../../engine/commands/certificate-days.ts";
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import { parseHostPort } from "../../config/host-port.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { clientTlsFiles, peerTlsFiles } from "../../config/tls-files.ts";
import { isThisMachine, shellWord, type CheckedNode } from "./checked-node.ts";
import { error, good, warning } from "./results.ts";

export async function certificateChecks(
  node: CheckedNode,
  nowMs: number,
): Promise<readonly CheckResult[]> {
  const { config, live } = node;
  if (live !== null) {
    return [
      ...live.certificates.flatMap((health) => healthChecks(health, live.nowMs)),
      ...addressChecks(config, live.clientCertificate),
    ];
  }
  const clients = await fileChecks("clients", clientTlsFiles(config), config, nowMs);
  return [...clients, ...(await fileChecks("peers", peerTlsFiles(config), config, nowMs))];
}

/** Cluster and Sentinel clients connect to the address that a node announces, and verify its certificate against that. */
function addressChecks(config: NodeConfig, certificate: X509Certificate | null): CheckResult[] {
  const host = parseHostPort(config.clientAnnounce)?.host;
  const hasTls = (config.tlsPort ?? config.sentinelTlsPort) !== null;
  if (certificate === null || host === undefined || !hasTls) return [];
  const covering =
    isIP(host) === 0
      ? certificate.checkHost(host, { subject: "never" })
      : certificate.checkIP(host);
  return [
    covering === undefined
      ? uncoveredAddress(config.nodeName, host, certificate.subjectAltName)
      : good("certificate-address", "the certificate covers the address that clients are sent to"),
  ];
}

/** `alternativeNames` is the certificate's list in OpenSSL's text form. The suggested command keeps those names. */
export function uncoveredAddress(name: string, host: string, alternativeNames = ""): CheckResult {
  const kept = alternativeNames.split(", ").flatMap((entry) => {
    const [, kind, value] = /^(DNS|IP Address|URI):([^"]+)$/.exec(entry) ?? [];
    if (kind === undefined || value === name || isThisMachine(value)) return [];
    return [kind === "URI" ? "--uri" : "--host", value];
  });
  const words = [name, "--host", host, ...kept].map(shellWord).join(" ");
  return warning("certificate-address", {
    symptom: `the certificate of ${name} does not cover ${host}, which it announces to clients`,
    cause:
      "a client that verifies addresses cannot connect to this node, which may show only after " +
      "a failover or the promotion of a standby",
    command: `ferrite certs node ${words} --force   # in the folder of the CA; then install the files on ${name}`,
  });
}

function healthChecks(health: CredentialHealth, nowMs: number): readonly CheckResult[] {
  const { use, subject, certFile, validFromMs, validUntilMs, refused, warnings } = health;
  const check = `certificate-${use}`;
  const results: CheckResult[] = [];
  const command = `ferrite certs show ${shellWord(certFile)}`;
  if (refused !== null) {
    const symptom = `new files for ${use} are not used: ${refused.text}`;
    const cause = "the node keeps using the previous certificate until it expires";
    results.push(error(check, { symptom, cause, command }));
  }
  const cause = `this affects the certificate presented to ${use}`;
  for (const symptom of warnings) results.push(warning(check, { symptom, cause, command }));
  results.push(ageCheck(check, { subject, certFile, validFromMs, validUntilMs, nowMs }));
  const [authorityUntilMs] = health.authoritiesUntilMs;
  if (
    authorityUntilMs !== undefined &&
    certificateDaysLeft(authorityUntilMs, nowMs) < NOTICE_DAYS
  ) {
    const subject = `a CA for ${use}`;
    // A start of 0 makes the CA count as long-lived, so it gets the full notice period.
    const validity = { validFromMs: 0, validUntilMs: authorityUntilMs };
    const command =
      `ferrite certs init --out new-${use}-ca   # then rotate the CA, as ` +
      "docs/operating/certificates.md describes";
    results.push({ ...ageCheck(check, { subject, certFile, ...validity, nowMs }), command });
  }
  return results;
}

function ageCheck(
  check: string,
  what: Validity & {
    readonly subject: string;
    readonly certFile: string;
    readonly nowMs: number;
  },
): CheckResult {
  const { subject, certFile, nowMs } = what;
  const days = certificateDaysLeft(what.validUntilMs, nowMs);
  const command = `ferrite certs renew ${shellWord(certFile)}   # or install files from your own CA; a running node reloads them`;
  if (days < 0) {
    const cause = "clients and peers that verify it reject the connection";
    return error(check, { symptom: `${subject} has expired`, cause, command });
  }
  const seen = `${subject} expires in ${days === 1 ? "1 day" : `${days} days`}`;
  if (!endsSoon(what, NOTICE_DAYS, nowMs)) return good(check, seen);
  return warning(check, {
    symptom: seen,
    cause: "after that, clients and peers will reject it",
    command,
  });
}

/** Validates the files as startup would, and as other nodes would in a handshake. */
async function fileChecks(
  use: CredentialUse,
  files: TlsFiles | null,
  config: NodeConfig,
  nowMs: number,
): Promise<readonly CheckResult[]> {
  if (files === null) return [];
  const check = `certificate-${use}`;
  const { certFile, keyFile } = files;
  const found = await inspectCredentials(files, use, {
    ...(use === "peers" ? { nodeName: config.nodeName, allowedSans: config.peerAllowedSan } : {}),
    staleLists: config.tlsCrlStale,
    nowMs,
  });
  const asPeer = use === "peers" ? ` --as peer --node-name ${shellWord(config.nodeName)}` : "";
  const ca = files.caFile === null ? "" : ` --ca ${shellWord(files.caFile)}`;
  const command = `ferrite certs check --cert ${shellWord(certFile)} --key ${shellWord(keyFile)}${ca}${asPeer}`;
  const results = found.problems.map(({ text }) =>
    error(check, { symptom: text, cause: "the node cannot start with these files", command }),
  );
  const verdict = use === "peers" ? (found.verdicts?.both ?? null) : null;
  if (results.length === 0 && verdict !== null) {
    const symptom = `other nodes will reject ${certFile}: ${verdict.text}`;
    const cause = "they trust the same CAs as this node";
    results.push(error(check, { symptom, cause, command }));
  }
  for (const text of found.warnings) {
    results.push(warning(check, { symptom: text, cause: `this affects ${use}`, command }));
  }
  if (use === "clients") results.push(...addressChecks(config, found.leaf));
  const [own] = found.chain;
  if (own !== undefined) {
    results.push(ageCheck(check, { ...own, certFile, nowMs }));
  }
  return results;
}
