/**
 * Reads the certificates that the other side presented, also on a resumed session.
 * `getPeerX509Certificate` is faster than `getPeerCertificate`, but it removes the intermediate certificates from the
 * connection and never frees them, so each connection would leak memory.
 */
import { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import { PRESENTED_MAX } from "./limits.ts";
import type { CertificateRefusal } from "./live-credentials.ts";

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

/**
 * Despite its types, Node.js returns nothing for a closed connection, and an empty object if no certificate was
 * presented.
 */
type Shown = Partial<DetailedPeerCertificate> | null | undefined;

export interface VerifiedChain {
  /** Leaf first; empty if none was presented. A resumed session has only its leaf (see chain-cache.ts). */
  readonly chain: readonly X509Certificate[];
  readonly refusal: CertificateRefusal | null;
}

/** Failures that another path to a CA might avoid. */
const OBSTACLES: ReadonlySet<CertificateRefusal["reason"]> = new Set([
  "untrusted",
  "expired",
  "notYetValid",
]);

export function checkPresented(
  socket: TLSSocket,
  verify: (chain: readonly X509Certificate[]) => CertificateRefusal | null,
): VerifiedChain {
  const chain = linkedChain(socket);
  const refusal = verify(chain);
  const isObstacle = refusal !== null && OBSTACLES.has(refusal.reason);
  if (!isObstacle || opensslVerifyError(socket) !== null) return { chain, refusal };
  // OpenSSL found a valid path that `linkedChain` missed: the other side sent an old and a renewed certificate of one
  // CA, and Node.js links only one to the leaf. `wholeChain` leaks memory (see above), but only once per CA, because
  // `verify` caches the missing certificate.
  const whole = wholeChain(socket);
  return { chain: whole, refusal: verify(whole) };
}

/** The other side's leaf certificate, or null. */
export function presentedCertificate(socket: TLSSocket): X509Certificate | null {
  const { raw } = (socket.getPeerCertificate() as Shown) ?? {};
  return raw === undefined ? null : new X509Certificate(raw);
}

/**
 * Follows the issuer links, which include this side's CAs. The self-signed root is omitted, because path building does
 * not need it and every connection would keep a copy.
 */
function linkedChain(socket: TLSSocket): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next: Shown = socket.getPeerCertificate(true);
  while (next?.raw !== undefined && chain.length < PRESENTED_MAX) {
    const isLast = next.issuerCertificate === next;
    if (!isLast || chain.length === 0) chain.push(new X509Certificate(next.raw));
    if (isLast) break;
    next = next.issuerCertificate;
  }
  return chain;
}

/** All presented certificates, in their order. */
function wholeChain(socket: TLSSocket): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next = socket.getPeerX509Certificate();
  while (next !== undefined && chain.length < PRESENTED_MAX) {
    chain.push(next);
    next = next.issuerCertificate;
  }
  return chain;
}
