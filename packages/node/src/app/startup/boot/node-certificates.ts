/**
 * The node's two sets of certificates, for clients and for peers. They are loaded before any port opens, so invalid
 * files fail the start.
 */
import type { AuditEvent, AuditTrail } from "../../../security/audit/audit-trail.ts";
import { credentialEvent } from "../../../security/audit/certificate-events.ts";
import type {
  CredentialEvent,
  CredentialHealth,
  LiveCredentials,
  ReloadCause,
  ReloadOutcome,
  CredentialUse,
} from "../../../platform/tls/live-credentials.ts";
import { endsSoon } from "../../../platform/tls/expiry-watch.ts";
import type { CertificatePorts } from "../../../platform/tls/ports.ts";
import {
  openCredentials,
  type CredentialOptions,
  type WatchedCredentials,
} from "../../../platform/tls/watched-credentials.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import { peerNameProblem } from "../../../platform/tls/member-identity.ts";
import {
  SETTING_NAMES,
  type CredentialSource,
  type SettingNames,
} from "../../../platform/tls/source.ts";
import { clientTlsFiles, peerTlsFiles } from "../../../config/tls-files.ts";

const USES: readonly NodeUse[] = ["clients", "peers"];

/** CONFIG SET validates the files before it changes one of these settings. */
export const CERTIFICATE_FIELDS: readonly (keyof NodeConfig)[] = [
  "tlsCertFile",
  "tlsKeyFile",
  "tlsKeyPassphraseFile",
  "tlsCaCertFile",
  "tlsCaCertDirectory",
  "tlsCrlFile",
  "tlsCrlStale",
  "peerTlsCertFile",
  "peerTlsKeyFile",
  "peerTlsKeyPassphraseFile",
  "peerTlsCaCertFile",
  "peerTlsCaCertDirectory",
  "peerTlsCrlFile",
  "peerAllowedSan",
];

/** Limits the events buffered until the audit log opens, which can take long if other nodes are down. */
const EARLY_EVENTS_MAX = 100;
const SECOND_MS = 1000;
/** Readiness warns about a certificate that expires within this time. */
const SOON_DAYS = 7;

export class NodeCertificates {
  readonly #credentials = new Map<NodeUse, WatchedCredentials>();
  readonly #early: AuditEvent[] = [];
  readonly #nowMs: () => number;
  #audit: Pick<AuditTrail, "record"> | null = null;

  private constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** @throws CertificateError that names setting, file and fix */
  static async open(config: NodeConfig, ports: CertificatePorts): Promise<NodeCertificates> {
    const certificates = new NodeCertificates(() => ports.clock.nowMs());
    try {
      const onEvent = (event: CredentialEvent): void =>
        certificates.#record(credentialEvent(event));
      for (const use of USES) {
        const options = optionsOf(config, use);
        if (options === null) continue;
        certificates.#credentials.set(use, await openCredentials(options, { ports, onEvent }));
      }
      return certificates;
    } catch (error) {
      certificates.close();
      throw error;
    }
  }

  /** For Redis clients and HTTP. Null if the node has no certificate. */
  get clients(): LiveCredentials | null {
    return this.#credentials.get("clients") ?? null;
  }

  /** For peer links. Null if the node has no peer certificate. */
  get peers(): LiveCredentials | null {
    return this.#credentials.get("peers") ?? null;
  }

  /** Records the buffered events, and passes later ones on directly. */
  attachAudit(audit: Pick<AuditTrail, "record">): void {
    this.#audit = audit;
    for (const event of this.#early.splice(0)) audit.record(event);
  }

  health(): readonly CredentialHealth[] {
    return [...this.#credentials.values()].map((each) => each.health());
  }

  /** Warnings for the readiness probe. */
  warnings(): readonly string[] {
    const nowMs = this.#nowMs();
    return this.health().flatMap((each) => warningsOf(each, nowMs));
  }

  /** Reloads all files. Never rejects: problems are logged and returned in the outcomes. */
  async reload(cause: ReloadCause): Promise<readonly ReloadOutcome[]> {
    return await Promise.all([...this.#credentials.values()].map((each) => each.reload(cause)));
  }

  /**
   * Loads the files that `next` names and returns their problem, or null. `applyConfig` then activates exactly the
   * loaded contents.
   */
  async prepare(next: NodeConfig): Promise<string | null> {
    for (const use of USES) {
      const source = credentialSource(next, use);
      const current = this.#credentials.get(use);
      if (source === null && current === undefined) continue;
      if (source === null || current === undefined) {
        const what = source === null ? "removed from" : "added to";
        return `certificates for ${use} cannot be ${what} a running node: restart it with them`;
      }
      const problem = await current.prepare(source);
      if (problem !== null) return problem;
    }
    return null;
  }

  /** Call after `prepare` has succeeded. */
  applyConfig(config: NodeConfig): void {
    for (const [use, credentials] of this.#credentials) {
      const options = optionsOf(config, use);
      if (options !== null) credentials.configure(options);
    }
  }

  close(): void {
    for (const each of this.#credentials.values()) each.close();
  }

  #record(event: AuditEvent): void {
    if (this.#audit !== null) this.#audit.record(event);
    else if (this.#early.length < EARLY_EVENTS_MAX) this.#early.push(event);
  }
}

function optionsOf(config: NodeConfig, use: NodeUse): CredentialOptions | null {
  const source = credentialSource(config, use);
  if (source === null) return null;
  return {
    source,
    reloadIntervalMs: config.tlsReloadIntervalSeconds * SECOND_MS,
    warningDays: config.tlsExpiryWarningDays,
  };
}

/** The readiness probe needs no authentication, so warnings contain no paths or names. */
function warningsOf(health: CredentialHealth, nowMs: number): readonly string[] {
  const { use, refused, validUntilMs, listsUntilMs } = health;
  const warnings: string[] = [];
  if (refused !== null) {
    warnings.push(
      `the certificate files for ${use} are invalid, so the previous ones stay in use (see the ` +
        "log)",
    );
  }
  if (validUntilMs <= nowMs) warnings.push(`the certificate for ${use} has expired`);
  else if (endsSoon(health, SOON_DAYS, nowMs)) {
    warnings.push(`the certificate for ${use} expires within a week`);
  }
  if (listsUntilMs.some((untilMs) => untilMs !== null && untilMs <= nowMs)) {
    warnings.push(`a revocation list for ${use} is out of date`);
  }
  return warnings;
}

/** Excludes syslog, which reads its own files for each connection. */
export type NodeUse = Exclude<CredentialUse, "syslog">;

/** The files and requirements for one use, or null if no certificate is configured for it. */
function credentialSource(config: NodeConfig, use: NodeUse): CredentialSource | null {
  const files = use === "clients" ? clientTlsFiles(config) : peerTlsFiles(config);
  if (files === null) return null;
  const { tlsCrlStale: staleLists, nodeName, peerAllowedSan } = config;
  if (use === "clients") {
    const key = JSON.stringify([files, staleLists]);
    return { key, use, files, settings: SETTING_NAMES.clients, staleLists, require: null };
  }
  return {
    key: JSON.stringify([files, staleLists, nodeName, peerAllowedSan]),
    use,
    files,
    settings: peerSettingNames(config),
    staleLists,
    require: (certificate) => peerNameProblem(certificate, nodeName, peerAllowedSan),
  };
}

/** If a peer file falls back to a `tls-*` setting, errors name that setting, because it is the one to fix. */
function peerSettingNames(config: NodeConfig): SettingNames {
  const { clients, peers } = SETTING_NAMES;
  const hasOwnAuthorities =
    config.peerTlsCaCertFile !== null || config.peerTlsCaCertDirectory !== null;
  const trust = hasOwnAuthorities ? peers : clients;
  return {
    cert: (config.peerTlsCertFile === null ? clients : peers).cert,
    key: (config.peerTlsKeyFile === null ? clients : peers).key,
    passphrase: (config.peerTlsKeyFile === null ? clients : peers).passphrase,
    authorities: trust.authorities,
    authorityDirectory: trust.authorityDirectory,
    revocations: (config.peerTlsCrlFile === null ? clients : peers).revocations,
  };
}
