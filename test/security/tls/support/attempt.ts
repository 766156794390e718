/** Tries one request over TLS, and reports the outcome, whether it fails during or after the handshake. */
import { connect, type ConnectionOptions } from "node:tls";

const TIMEOUT_MS = 100_000;

/**
 * Connects and sends a request, PING by default. Returns the first reply line ("+PONG", "-NOAUTH ..."), or else OpenSSL's alert code
 * ("ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED"), or else "closed". In TLS 1.3, the client finishes its handshake before the server
 * checks its certificate, so a refusal may come afterwards.
 */
export function attempt(
  port: number,
  options: ConnectionOptions,
  request: string = "PING\r\n",
): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: "127.0.0.1", ...options, port });
    const timer = setTimeout(() => {
      reject(new Error(`nothing within ${TIMEOUT_MS} ms`));
      socket.destroy();
    }, TIMEOUT_MS);
    let received = "";
    const settle = (outcome: string): void => {
      clearTimeout(timer);
      resolve(outcome);
      socket.destroy();
    };
    socket.on("secureConnect", () => socket.write(request));
    socket.on("data", (bytes: Buffer) => {
      received += bytes.toString("latin1");
      const end = received.indexOf("\r\n");
      if (end >= 0) settle(received.slice(0, end));
    });
    socket.on("error", (error: NodeJS.ErrnoException) => settle(error.code ?? error.message));
    socket.on("close", () => settle("closed"));
  });
}

/** The outcomes for a client whose certificate is refused: an alert, an error reply, or just a close. */
export const REFUSED: RegExp =
  /^(ERR_SSL_|ECONNRESET$|EPIPE$|closed$|-ERR TLS client certificate refused: |-NOAUTH )/;
