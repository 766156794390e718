/**
 * The certificates that the other side of a connection has shown, also on a session that was resumed.
 *
 * Node.js has two ways to ask for them. `getPeerX509Certificate` is the faster one, but it takes those above the leaf out of
 * the connection and never frees them: with an intermediate authority each connection would cost memory for good.
 */
import { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, TLSSocket } from "node:tls";
import { PRESENTED_MAX } from "./limits.ts";
import type { CertificateRefusal } from "./live-credentials.ts";
import { tlsObjection } from "./tls-verdict.ts";

/** What Node really gives: nothing at all of a closed connection, and an empty object where none was shown. */
type Shown = Partial<DetailedPeerCertificate> | null | undefined;

export interface JudgedChain {
  /** Leaf first; empty when none was shown. A resumed session has no more than its leaf (see chain-memory.ts). */
  readonly chain: readonly X509Certificate[];
  readonly refusal: CertificateRefusal | null;
}

/** What another way to an authority may avoid. */
const OBSTACLES: ReadonlySet<CertificateRefusal["reason"]> = new Set([
  "untrusted",
  "expired",
  "notYetValid",
]);

/** Reads the chain and judges it by `verify`. */
export function judgePresented(
  socket: TLSSocket,
  verify: (chain: readonly X509Certificate[]) => CertificateRefusal | null,
): JudgedChain {
  const chain = linkedChain(socket);
  const refusal = verify(chain);
  const isObstacle = refusal !== null && OBSTACLES.has(refusal.reason);
  if (!isObstacle || tlsObjection(socket) !== null) return { chain, refusal };
  // OpenSSL has found another way: the other side has sent an authority twice, as it was and renewed, and only one of them
  // is linked to the leaf. The other one is remembered from now on, so that its memory is paid for once.
  const whole = wholeChain(socket);
  return { chain: whole, refusal: verify(whole) };
}

/** The other side's own certificate; null when none was shown. */
export function presentedCertificate(socket: TLSSocket): X509Certificate | null {
  const { raw } = (socket.getPeerCertificate() as Shown) ?? {};
  return raw === undefined ? null : new X509Certificate(raw);
}

/**
 * One certificate above the other. Node adds those that this side has above them; the last one, signed by itself, helps
 * nobody to find a way, and ten thousand connections would each keep it.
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

/** All that was sent, in its order. */
function wholeChain(socket: TLSSocket): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next = socket.getPeerX509Certificate();
  while (next !== undefined && chain.length < PRESENTED_MAX) {
    chain.push(next);
    next = next.issuerCertificate;
  }
  return chain;
}
