/** Performs a TLS handshake with a server, and reports its certificate and whether it accepted the client's. */
import { untilStopped } from "../stop-signal.ts";
import { isIP } from "node:net";
import { checkServerIdentity, connect, type TLSSocket } from "node:tls";
import { presentedCertificate } from "@ferrite/node/certificates";
import { connectionProblem } from "../connection/node-session.ts";
import type { TlsContext } from "../connection/tls-context.ts";

export const HANDSHAKE_TIMEOUT_MS = 5000;
/** With TLS 1.3, a server rejects a client certificate after the handshake. Silence for this long counts as acceptance. */
export const REFUSAL_WAIT_MS = 1000;

export interface HandshakeOptions {
  readonly host: string;
  readonly port: number;
  /** The name that the server's certificate must cover. Null means the host. */
  readonly serverName: string | null;
  readonly context: TlsContext;
  /** Send PING, because a reply proves acceptance without the wait. */
  readonly ping: boolean;
  readonly timeoutMs?: number;
}

export interface HandshakeReport {
  /** Null if the handshake failed. */
  readonly protocol: string | null;
  readonly cipher: string | null;
  /** The server's certificate as PEM, or null if it presented none. */
  readonly shown: string | null;
  /** Shows whether the server accepted the client. Whether it asked for a certificate is not observable. */
  readonly problems: readonly string[];
}

/** Never rejects. Failures are in the report. */
export async function tryHandshake(options: HandshakeOptions): Promise<HandshakeReport> {
  let socket: TLSSocket;
  try {
    socket = open(options);
  } catch (error) {
    return failedHandshake(`The local files cannot be used: ${connectionProblem(error)}.`);
  }
  // An error or a close may also happen between the two waits.
  const ended = new Promise<Error | "close">((resolve) => {
    socket.on("error", resolve).on("close", () => resolve("close"));
  });
  const next = (event: string, timeoutMs: number): Promise<Error | "close" | "done" | null> => {
    const happened = new Promise<"done">((resolve) => socket.once(event, () => resolve("done")));
    return untilStopped(Promise.race([ended, happened]), AbortSignal.timeout(timeoutMs));
  };
  try {
    const begun = await next("secureConnect", options.timeoutMs ?? HANDSHAKE_TIMEOUT_MS);
    if (begun !== "done") {
      const quietly = begun === null ? "timed out" : "the connection was closed";
      return failedHandshake(
        `The handshake failed: ${begun instanceof Error ? connectionProblem(begun, true) : quietly}.`,
      );
    }
    const problems = problemsOf(socket, options);
    const [protocol, cipher] = [socket.getProtocol(), socket.getCipher().standardName];
    const shown = presentedCertificate(socket)?.toString() ?? null;
    if (options.ping) socket.write("PING\r\n");
    const after = await next("data", REFUSAL_WAIT_MS);
    if (after instanceof Error)
      problems.push(`The server rejected the connection: ${connectionProblem(after, true)}.`);
    if (after === "close")
      problems.push("The server rejected the connection: it closed it immediately.");
    return { protocol, cipher, shown, problems };
  } finally {
    socket.destroy();
  }
}

function open(options: HandshakeOptions): TLSSocket {
  const { host, port, serverName, context } = options;
  const name = serverName ?? host;
  return connect({
    ...context,
    host,
    port,
    minVersion: "TLSv1.2",
    // `problemsOf` verifies the server instead, so that all problems are reported.
    rejectUnauthorized: false,
    ...(isIP(name) === 0 ? { servername: name } : {}),
  });
}

function problemsOf(socket: TLSSocket, { host, serverName, context }: HandshakeOptions): string[] {
  const problems: string[] = [];
  // Node.js provides either the code itself or an error with that code.
  const reason = socket.authorizationError as NodeJS.ErrnoException | string | null | undefined;
  const code = typeof reason === "string" ? reason : (reason?.code ?? null);
  if (code !== null && code !== "ERR_TLS_CERT_ALTNAME_INVALID" && context.ca !== undefined) {
    problems.push(
      `A client would reject the server: ${connectionProblem({ code, message: code })}.`,
    );
  }
  const name = serverName ?? host;
  const wrongName = checkServerIdentity(name, socket.getPeerCertificate());
  if (wrongName !== undefined) {
    problems.push(`A client would reject the server: its certificate does not cover "${name}".`);
  }
  return problems;
}

export function failedHandshake(problem: string): HandshakeReport {
  return { protocol: null, cipher: null, shown: null, problems: [problem] };
}
