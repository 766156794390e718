/** OpenSSL's result for the other side's certificate in the handshake. */
import type { TLSSocket } from "node:tls";

/**
 * The chain reached a trusted CA that is not self-signed. `allowPartialTrustChain` accepts that for outgoing
 * connections, but Node.js has no such option for servers. A chain that reaches no trusted CA gives
 * UNABLE_TO_GET_ISSUER_CERT_LOCALLY, and any other error takes precedence over this one.
 */
const ENDS_BELOW_ROOT = "UNABLE_TO_GET_ISSUER_CERT";

/**
 * Returns OpenSSL's error code, or null. Null is not sufficient: chain.ts must also verify the chain, and decides
 * whether it may end at an intermediate CA.
 */
export function opensslVerifyError(socket: TLSSocket): string | null {
  if (socket.authorized) return null;
  const code = String(socket.authorizationError);
  return code === ENDS_BELOW_ROOT ? null : code;
}
