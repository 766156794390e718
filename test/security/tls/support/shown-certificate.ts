/** Reads the certificate that a port presents, whether or not it would accept the client. */
import { X509Certificate } from "node:crypto";
import { connect } from "node:tls";

/** The SHA-256 fingerprint of the certificate that a new connection to 127.0.0.1 receives. */
export function shownBy(port: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false });
    socket.once("secureConnect", () => {
      const shown = socket.getPeerX509Certificate();
      socket.destroy();
      if (shown === undefined) reject(new Error("no certificate was presented"));
      else resolve(shown.fingerprint256);
    });
    socket.on("error", reject);
  });
}

export function fingerprintOf(pem: string): string {
  return new X509Certificate(pem).fingerprint256;
}
