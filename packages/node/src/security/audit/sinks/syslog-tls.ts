/** The TLS files for syslog. They are read on each connection, so that they can be renewed. */
import { createHash } from "node:crypto";
import { createSecureContext, type SecureContext } from "node:tls";
import {
  readAuthorityFile,
  readCertificateFile,
  readKeyFile,
} from "../../../platform/tls/connection-files.ts";
import { SETTING_NAMES } from "../../../platform/tls/source.ts";
import { AuditError } from "../errors.ts";
import type { NamedFile } from "../../../platform/tls/read-files.ts";

export interface SyslogTlsFiles {
  /** Authorities that may have signed the server's certificate; null: those that Node.js trusts. */
  readonly caCertFile: string | null;
  /** The client certificate and its key. Set both or neither. */
  readonly certFile?: string | null;
  readonly keyFile?: string | null;
}

export interface SyslogContext {
  readonly context: SecureContext;
  /** Equal for equal contents. */
  readonly digest: string;
}

/** @throws CertificateError for a file that cannot be used; Node's own error when the key is not the certificate's */
export async function readSyslogTls(files: SyslogTlsFiles): Promise<SyslogContext> {
  const { caCertFile, certFile = null, keyFile = null } = files;
  const ca =
    caCertFile === null ? undefined : await readAuthorityFile(named("authorities", caCertFile));
  const cert = certFile === null ? undefined : await readCertificateFile(named("cert", certFile));
  const key = keyFile === null ? undefined : await openKey(named("key", keyFile));
  const context = createSecureContext({
    ca: ca?.slice(),
    cert,
    key,
    minVersion: "TLSv1.2",
    // Trust the configured CAs even if they are intermediates.
    allowPartialTrustChain: true,
  });
  const digest = createHash("sha256")
    .update(JSON.stringify([ca, cert, key]))
    .digest("hex");
  return { context, digest };
}

function named(kind: "authorities" | "cert" | "key", path: string): NamedFile {
  return { setting: SETTING_NAMES.syslog[kind], path };
}

function openKey(file: NamedFile): Promise<string> {
  return readKeyFile(file, () => {
    const text =
      `${file.setting} ${file.path} is encrypted, and there is no setting for its passphrase: ` +
      "decrypt it with openssl pkey";
    return Promise.reject(new AuditError("keyFile", text));
  });
}
