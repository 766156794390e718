/**
 * Tests a certificate before it is used, with an in-memory handshake through the same OpenSSL that serves real
 * connections.
 */
import type { X509Certificate } from "node:crypto";
import { duplexPair } from "node:stream";
import { connect, createServer, type TLSSocket } from "node:tls";
import { PROOF_TIMEOUT_MS } from "./limits.ts";
import type { LoadedCredentials } from "./live-credentials.ts";
import { presentedCertificate, opensslVerifyError } from "./presented-chain.ts";

export interface Proof {
  readonly contextOptions: LoadedCredentials["contextOptions"];
  /** The certificate that the client must receive. */
  readonly certificate: X509Certificate;
  /** Both sides present the certificate and verify it against the CAs, as peers do. */
  readonly isMutual: boolean;
}

/** Returns the reason for a failure, or null. Never throws. */
export async function proveByHandshake(proof: Proof): Promise<string | null> {
  const { contextOptions, certificate, isMutual } = proof;
  using cleanup = new DisposableStack();
  try {
    const [near, far] = duplexPair();
    const server = createServer({
      ...contextOptions,
      requestCert: isMutual,
      rejectUnauthorized: false,
    });
    const accepted = Promise.withResolvers<TLSSocket>();
    server.on("secureConnection", accepted.resolve);
    server.on("tlsClientError", accepted.reject);
    server.emit("connection", far);
    const client = connect({
      socket: near,
      ...(isMutual ? contextOptions : {}),
      rejectUnauthorized: isMutual,
      // Names are irrelevant here, because the certificate is compared by its bytes.
      checkServerIdentity: () => undefined,
    });
    cleanup.defer(() => client.destroy());
    const connected = Promise.withResolvers<void>();
    client.on("secureConnect", connected.resolve);
    client.on("error", connected.reject);
    const late = Promise.withResolvers<never>();
    cleanup.use(
      setTimeout(() => late.reject(new Error("the handshake takes too long")), PROOF_TIMEOUT_MS),
    );
    const both = Promise.all([accepted.promise, connected.promise]);
    const [serverSide] = await Promise.race([both, late.promise]);
    cleanup.defer(() => serverSide.destroy());
    serverSide.on("error", () => undefined);
    const objection = isMutual ? opensslVerifyError(serverSide) : null;
    if (objection !== null) return `its certificate is rejected (${objection})`;
    const shown = presentedCertificate(client);
    if (shown?.raw.equals(certificate.raw) === true) return null;
    return "another certificate than the one in the file was presented";
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
