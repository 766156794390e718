/** Performs a TLS handshake with a server, and reports its certificate and whether it accepted the client's. */
import { isIP } from "node:net";
import { checkServerIdentity, connect, type TLSSocket } from "node:tls";
import { presentedCertificate } from "@ferrite/node/certificates";
import { connectionProblem } from "../connection/connection-problem.ts";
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
  readonly refusalWaitMs?: number;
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
    return failed(`The local files cannot be used: ${connectionProblem(error)}.`);
  }
  const events = new SocketEvents(socket);
  try {
    const begun = await events.next("secureConnect", options.timeoutMs ?? HANDSHAKE_TIMEOUT_MS);
    if (begun !== "secureConnect") {
      return failed(`The handshake failed: ${wordsOf(begun, "timed out")}.`);
    }
    const problems = problemsOf(socket, options);
    const { protocol, cipher, shown } = facts(socket);
    if (options.ping) socket.write("PING\r\n");
    const after = await events.next("data", options.refusalWaitMs ?? REFUSAL_WAIT_MS);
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

function facts(socket: TLSSocket): Omit<HandshakeReport, "problems"> {
  const certificate = presentedCertificate(socket);
  return {
    protocol: socket.getProtocol(),
    cipher: socket.getCipher().standardName,
    shown: certificate?.toString() ?? null,
  };
}

function problemsOf(socket: TLSSocket, { host, serverName, context }: HandshakeOptions): string[] {
  const problems: string[] = [];
  const { authorizationError } = socket as { readonly authorizationError?: unknown };
  const code = codeOf(authorizationError);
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

/** Node.js provides either the code itself or an error with that code. */
function codeOf(authorizationError: unknown): string | null {
  if (typeof authorizationError === "string") return authorizationError;
  const { code } = (authorizationError ?? {}) as { readonly code?: unknown };
  return typeof code === "string" ? code : null;
}

type SocketEvent = "secureConnect" | "data" | "close" | "late" | Error;

/** Waits for one socket event at a time, and remembers an error or close that happens in between. */
class SocketEvents {
  readonly #socket: TLSSocket;
  #ended: "close" | Error | null = null;
  #waiter: ((event: SocketEvent) => void) | null = null;

  constructor(socket: TLSSocket) {
    this.#socket = socket;
    socket.on("error", (error) => this.#end(error));
    socket.on("close", () => this.#end("close"));
  }

  async next(wanted: "secureConnect" | "data", timeoutMs: number): Promise<SocketEvent> {
    if (this.#ended !== null) return this.#ended;
    const { promise, resolve } = Promise.withResolvers<SocketEvent>();
    this.#waiter = resolve;
    const timer = setTimeout(() => resolve("late"), timeoutMs);
    const onWanted = (): void => resolve(wanted);
    this.#socket.once(wanted, onWanted);
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      this.#waiter = null;
      this.#socket.off(wanted, onWanted);
    }
  }

  #end(how: "close" | Error): void {
    this.#ended ??= how;
    this.#waiter?.(this.#ended);
  }
}

function wordsOf(event: SocketEvent, late: string): string {
  if (event === "late") return late;
  return event instanceof Error ? connectionProblem(event, true) : "the connection was closed";
}

function failed(problem: string): HandshakeReport {
  return { protocol: null, cipher: null, shown: null, problems: [problem] };
}
