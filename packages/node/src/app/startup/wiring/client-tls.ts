/** Supplies the current client-facing certificates to the RESP and HTTP servers. */
import type { Settings } from "../../../config/settings.ts";
import type { HttpTls } from "../../../server/http/listener.ts";
import { serverContextOptions, TLS_CONTEXT_FIELDS } from "../../../server/redis/tls/tls-context.ts";
import type { TlsServiceOptions } from "../../../server/redis/listeners/tls-service.ts";
import type { NodeAccess } from "./node-access.ts";
import type { NodeCertificates } from "./node-certificates.ts";

/** The RESP server's TLS options, or an empty object if the node has no certificate. */
export function clientTls(
  { clients: credentials }: NodeCertificates,
  { access }: NodeAccess,
): { readonly tls?: TlsServiceOptions } {
  return credentials === null ? {} : { tls: { credentials, logins: access.certificates } };
}

/** Returns null if HTTP does not use TLS. */
export function httpTls(
  settings: Settings,
  { clients: credentials }: NodeCertificates,
): HttpTls | null {
  const { httpTls: isOn, tlsHandshakeTimeoutMs: handshakeTimeoutMs } = settings.current();
  if (!isOn || credentials === null) return null;
  return {
    context: () => serverContextOptions(settings.current(), credentials.current()),
    onChange(listener) {
      const endings = [
        credentials.onChange(listener),
        settings.onChange((_config, changed) => {
          if (TLS_CONTEXT_FIELDS.some((field) => changed.has(field))) listener();
        }),
      ];
      return () => {
        for (const end of endings) end();
      };
    },
    handshakeTimeoutMs,
  };
}
