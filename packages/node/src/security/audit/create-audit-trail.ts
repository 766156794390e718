/** Creates a node's audit service from its settings. */
import { AuditOff, type AuditService } from "./audit-service.ts";
import type { AuditSettings } from "../../config/table/audit-settings.ts";
import type { ChainIdentity } from "./chain.ts";
import { SystemAuditClock, type AuditClock } from "./clock.ts";
import { DiskAuditFileSystem, type AuditFileSystem } from "./files/audit-file-system.ts";
import { EnabledAuditTrail } from "./enabled-audit-trail.ts";
import { SINK_TIMEOUT_MS } from "./limits.ts";
import { OtlpSink, WebhookSink } from "./sinks/http-post.ts";
import { StdoutSink, type Receiver } from "./sinks/sink.ts";
import { SinkQueue } from "./sinks/sink-queue.ts";
import { SyslogSink } from "./sinks/syslog-sink.ts";
import { readSyslogTls, type SyslogTlsFiles } from "./sinks/syslog-tls.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { standardOutput } from "../../platform/logging/standard-output.ts";

export interface CreateAuditTrailOptions extends ChainIdentity {
  readonly settings: AuditSettings;
  readonly dataDirectory: string;
  readonly version: string;
  readonly logger: Pick<ServerLogger, "warn" | "error">;
  /** Tests can replace the clock and the file system. */
  readonly clock?: AuditClock;
  readonly fileSystem?: AuditFileSystem;
}

/**
 * Nothing is opened before `start`.
 * @throws AuditError badSink when a sink's setting cannot be used
 */
export function createAuditTrail(options: CreateAuditTrailOptions): AuditService {
  const { settings, fileSystem = new DiskAuditFileSystem() } = options;
  if (!settings.auditEnabled) return new AuditOff();
  const clock = options.clock ?? new SystemAuditClock();
  const sinks = receivers(settings, options.version).map(
    (receiver) => new SinkQueue(receiver, clock, settings.auditQueueBytesMax),
  );
  const directory = `${options.dataDirectory}/audit`;
  return new EnabledAuditTrail({ ...options, directory, clock, fileSystem, sinks });
}

/**
 * Checks the syslog TLS files before the node starts. They are otherwise read only on each connection, so a missing file could
 * prevent delivery without being noticed.
 * @throws CertificateError or AuditError that names the setting and the file
 */
export async function checkSyslogFiles(settings: AuditSettings): Promise<void> {
  const isUsed = settings.auditEnabled && settings.auditSyslog?.startsWith("tls:") === true;
  if (isUsed) await readSyslogTls(syslogFiles(settings));
}

function syslogFiles(settings: AuditSettings): SyslogTlsFiles {
  return {
    caCertFile: settings.auditSyslogCaCertFile,
    certFile: settings.auditSyslogCertFile,
    keyFile: settings.auditSyslogKeyFile,
  };
}

function receivers(settings: AuditSettings, version: string): Receiver[] {
  const timeoutMs = SINK_TIMEOUT_MS;
  const made: Receiver[] = [];
  if (settings.auditStdout) made.push(new StdoutSink(standardOutput()));
  if (settings.auditSyslog !== null) {
    const files = syslogFiles(settings);
    const url = settings.auditSyslog;
    made.push(new SyslogSink({ url, ...files, processId: process.pid, timeoutMs }));
  }
  if (settings.auditOtlpUrl !== null) {
    const { auditOtlpUrl: url, auditOtlpAuthorization: authorization } = settings;
    made.push(new OtlpSink({ url, authorization, timeoutMs }, version));
  }
  if (settings.auditWebhookUrl !== null) {
    const { auditWebhookUrl: url, auditWebhookAuthorization: authorization } = settings;
    made.push(new WebhookSink({ url, authorization, timeoutMs }));
  }
  return made;
}
