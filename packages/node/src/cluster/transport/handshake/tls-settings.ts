/** The TLS settings of peer links: mutual TLS 1.3, which cannot be disabled. */
import { constants } from "node:crypto";
import type { SecureContextOptions } from "node:tls";
import type { LoadedCredentials } from "../../../platform/tls/live-credentials.ts";

/** All three TLS 1.3 suites are strong enough. AES-128 is first because it is the cheapest with hardware AES. */
const CIPHERS = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

/** The ALPN name of a link between two shards. Members of one group negotiate no protocol. */
export const SHARD_PROTOCOL = "ferrite-shard/1";

/** The TLS options for one generation of certificates. */
export function secureContextOptions(credentials: LoadedCredentials): SecureContextOptions {
  return {
    ...credentials.contextOptions,
    minVersion: "TLSv1.3",
    maxVersion: "TLSv1.3",
    ciphers: CIPHERS,
    // Without session tickets, every link does a full handshake and is verified against the current CAs.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
}
