/** What OpenSSL found out about the other side's certificate in the handshake. */
import type { TLSSocket } from "node:tls";

/**
 * The chain has reached one of this side's authorities, which is not self-signed. Those who connect are told by
 * `allowPartialTrustChain` that this is an end; Node.js has no such option for a server. A chain that reaches none of them
 * is UNABLE_TO_GET_ISSUER_CERT_LOCALLY, and whatever else is wrong is said instead of this.
 */
const ENDS_BELOW_ROOT = "UNABLE_TO_GET_ISSUER_CERT";

/**
 * Null: it has nothing against it. That an authority which is not self-signed may be the end is for chain.ts to say: this
 * is only one half of the answer.
 */
export function tlsObjection(socket: TLSSocket): string | null {
  if (socket.authorized) return null;
  const code = String(socket.authorizationError);
  return code === ENDS_BELOW_ROOT ? null : code;
}
