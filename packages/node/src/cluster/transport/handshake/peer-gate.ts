/**
 * Verifies peer certificates after every handshake on both sides, and again on open links when the trust settings change.
 *
 * TLS is configured to request a certificate but not to reject it, so that the reason and the certificate are available for logs,
 * metrics and the audit log. This check runs before any application byte is sent or read. Both OpenSSL and our own verification must
 * accept the chain.
 */
import {
  createSecureContext,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
} from "node:tls";
import type { X509Certificate } from "node:crypto";
import { certificateNames } from "../../../platform/tls/certificate-names.ts";
import type { LiveCredentials } from "../../../platform/tls/live-credentials.ts";
import { checkPresented, opensslVerifyError } from "../../../platform/tls/presented-chain.ts";
import { fingerprintOf, type ConnectionRefusal } from "../connection-refusal.ts";
import { IdentityBindings } from "./identity-bindings.ts";
import { identityOf, type MemberIdentity } from "../../../platform/tls/member-identity.ts";
import type { PeerPolicy } from "../options.ts";
import type { PeerClock } from "../ports.ts";
import type { AlternativeName } from "../../../platform/tls/san-pattern.ts";
import { secureContextOptions } from "./tls-settings.ts";

/** The certificates of a connection, which are fixed for its lifetime. */
export class LinkCertificates {
  /** The chain that the peer presented, leaf first. */
  readonly chain: readonly X509Certificate[];
  /** The peer's leaf certificate. */
  readonly peer: X509Certificate;
  readonly peerFingerprint: string;
  /** The fingerprint of the certificate that this node presented. */
  readonly ownFingerprint: string;
  /** The expiry of the peer's certificate, in Unix ms. */
  readonly peerValidUntilMs: number;
  /** The expiry of this node's certificate, in Unix ms. */
  readonly ownValidUntilMs: number;

  constructor(chain: readonly X509Certificate[], own: X509Certificate) {
    this.chain = chain;
    this.peer = chain[0];
    this.peerFingerprint = fingerprintOf(this.peer);
    this.ownFingerprint = fingerprintOf(own);
    this.peerValidUntilMs = this.peer.validToDate.getTime();
    this.ownValidUntilMs = own.validToDate.getTime();
  }
}

/** The result of verifying a socket: valid certificates, or a refusal. */
export type Judgement =
  | { readonly certificates: LinkCertificates; readonly refusal: null }
  | {
      readonly certificates: null;
      readonly refusal: ConnectionRefusal;
      /** The presented certificate, if any. */
      readonly certificate: X509Certificate | null;
    };

export class PeerGate {
  readonly #credentials: LiveCredentials;
  readonly #selfName: string;
  readonly #policy: () => PeerPolicy;
  readonly #clock: PeerClock;
  readonly #bindings = new IdentityBindings();
  #context: { readonly generation: number; readonly secure: SecureContext } | null = null;

  constructor(
    credentials: LiveCredentials,
    options: { readonly selfName: string; policy(): PeerPolicy },
    clock: PeerClock,
  ) {
    this.#credentials = credentials;
    this.#selfName = options.selfName;
    this.#policy = () => options.policy();
    this.#clock = clock;
  }

  get closesExpired(): boolean {
    return this.#policy().closeExpired;
  }

  /** The fingerprint of the certificate that new connections present. */
  get ownFingerprint(): string {
    return fingerprintOf(this.#credentials.current().certificate);
  }

  onChange(listener: Parameters<LiveCredentials["onChange"]>[0]): () => void {
    return this.#credentials.onChange(listener);
  }

  /** The listener's TLS options, which must be reapplied after a certificate change. */
  serverOptions(): SecureContextOptions {
    return secureContextOptions(this.#credentials.current());
  }

  /** The TLS context for the next dial. */
  secureContext(): SecureContext {
    const current = this.#credentials.current();
    if (this.#context?.generation !== current.generation) {
      const secure = createSecureContext(secureContextOptions(current));
      this.#context = { generation: current.generation, secure };
    }
    return this.#context.secure;
  }

  /** A refusal if this node's own certificate has expired, and otherwise null. */
  ownRefusal(): ConnectionRefusal | null {
    const { certificate } = this.#credentials.current();
    if (certificate.validToDate.getTime() > this.#clock.nowMs()) return null;
    return {
      reason: "ownExpired",
      text:
        `This node's certificate expired on ${certificate.validToDate.toISOString()}: no peer ` +
        "can be dialed until there is a new one.",
    };
  }

  /** Verifies the peer's chain. Call it right after the handshake, before any I/O. */
  evaluate(socket: TLSSocket): Judgement {
    const credentials = this.#credentials.current();
    const { chain, refusal } = checkPresented(socket, (each) =>
      credentials.verify(each, "both", this.#clock.nowMs()),
    );
    const peer = chain[0] ?? null;
    const own = socket.getX509Certificate();
    if (peer === null || own === undefined) {
      return refused(peer, "missing", "The other side presented no certificate.");
    }
    if (socket.getProtocol() !== "TLSv1.3") {
      return refused(peer, "tlsVersion", "Peers speak TLS 1.3 only.");
    }
    if (refusal !== null) return refused(peer, refusal.reason, refusal.text);
    const objection = opensslVerifyError(socket);
    if (objection !== null) {
      return refused(peer, "untrusted", `TLS rejects the certificate (${objection}).`);
    }
    return { certificates: new LinkCertificates(chain, own), refusal: null };
  }

  /** Verifies an open link's certificates again. Returns null if they are still valid. */
  review(certificates: LinkCertificates, name: string | null): ConnectionRefusal | null {
    const ended = this.expiry(certificates);
    if (ended !== null) return ended;
    // Clamp the time, so that the other checks still apply when expiry does not close links.
    const nowMs = Math.min(this.#clock.nowMs(), certificates.peerValidUntilMs - 1);
    const refusal = this.#credentials.current().verify(certificates.chain, "both", nowMs);
    if (refusal !== null || name === null) return refusal;
    return this.identityRefusal(certificates.peer, name);
  }

  /** A refusal if either certificate has expired and `tls-close-expired` is set. */
  expiry(certificates: LinkCertificates): ConnectionRefusal | null {
    if (!this.closesExpired) return null;
    const nowMs = this.#clock.nowMs();
    if (certificates.peerValidUntilMs <= nowMs) {
      const text =
        "The certificate that the link was made with expired on " +
        `${dateText(certificates.peerValidUntilMs)}.`;
      return { reason: "expired", text };
    }
    if (certificates.ownValidUntilMs <= nowMs) {
      const text =
        "This node's certificate that the link was made with expired on " +
        `${dateText(certificates.ownValidUntilMs)}.`;
      return { reason: "ownExpired", text };
    }
    return null;
  }

  /** A refusal if the certificate does not belong to the member `name`. */
  identityRefusal(certificate: X509Certificate, name: string): ConnectionRefusal | null {
    const identity = this.#identity(certificate, name);
    const text = this.#problemOf(identity, name);
    return text === null ? null : { reason: "wrongIdentity", text };
  }

  /** Called when a member's link is accepted. Binds a SAN that only a pattern allowed to that member. */
  bind(certificate: X509Certificate, name: string): void {
    const identity = this.#identity(certificate, name);
    if (identity.kind === "bound") this.#bindings.bind(name, identity.san);
  }

  /** Removes the binding of a former member. */
  forget(name: string): void {
    this.#bindings.forget(name);
  }

  #problemOf(identity: MemberIdentity, name: string): string | null {
    if (identity.kind === "known") return null;
    if (identity.kind === "none") return identity.text;
    const own = this.#identity(this.#credentials.current().certificate, this.#selfName);
    if (name !== this.#selfName && own.kind === "bound" && own.san === identity.san) {
      return `The name ${identity.san} of the certificate is this node's own: every node needs one of its own.`;
    }
    return this.#bindings.conflict(name, identity.san);
  }

  #identity(certificate: X509Certificate, name: string): MemberIdentity {
    const names = certificateNames(certificate);
    if ("malformed" in names) {
      return {
        kind: "none",
        text: `The certificate has names that cannot be read: ${names.reason}.`,
      };
    }
    const alternativeNames = (): AlternativeName[] => [
      ...names.dnsNames.map((value) => ({ kind: "dns" as const, value })),
      ...names.uris.map((value) => ({ kind: "uri" as const, value })),
    ];
    const { allowedSan } = this.#policy();
    return identityOf({ certificate, name, allowedSan, alternativeNames });
  }
}

function refused(
  peer: X509Certificate | null,
  reason: ConnectionRefusal["reason"],
  text: string,
): Judgement {
  return { certificate: peer, certificates: null, refusal: { reason, text } };
}

function dateText(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
