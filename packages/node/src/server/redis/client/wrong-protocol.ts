/** Detects and records connections that speak the wrong protocol: HTTP, TLS on a plaintext port, or plaintext where TLS is required. */
import { auditClient } from "../../../security/audit/audit-client.ts";
import { connectionRefused } from "../../../security/audit/events.ts";
import type { ConnectionHost } from "./connection-host.ts";
import type { ClientView } from "../../../security/client/client-view.ts";
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";

/** With require-tls, plaintext connections may run only the commands that health checks use. */
export const TLS_REQUIRED = "ERR TLS required: plaintext connections are not permitted";

const ANSWERED: ReadonlySet<string> = new Set(["ping", "hello", "quit"]);

/** HELLO with AUTH is rejected, so that sending a password in plaintext never succeeds. */
export function isAnsweredInPlaintext(command: RunnableCommand, argv: Argv): boolean {
  if (!ANSWERED.has(command.name)) return false;
  for (let index = 2; index < argv.count; index++) if (argv.isWord(index, "AUTH")) return false;
  return true;
}

/** A TLS handshake record starts with content type 22 and major version 3. */
const HANDSHAKE = 0x16;
const VERSION_MAJOR = 0x03;
export const NOT_TLS_HERE = "ERR Protocol error: this port does not use TLS";

/** Whether bytes that are not a valid request begin like a ClientHello. */
export function looksLikeTls(buffer: Buffer, at: number, end: number): boolean {
  return end - at >= 2 && buffer[at] === HANDSHAKE && buffer[at + 1] === VERSION_MAJOR;
}

/**
 * Cross-protocol scripting: a web page can make a browser send HTTP here; its lines look like inline commands.
 * Whether a request that names no command is a line of HTTP, by the two words Redis looks for as well.
 */
export function looksLikeHttp(argv: Argv): boolean {
  return argv.isWord(0, "POST") || argv.isWord(0, "HOST:");
}

/** With require-tls, the connection is closed so that nothing more is exposed in plaintext. */
export function notePlaintext(host: ConnectionHost, client: ClientView): void {
  host.tls.plaintextRefusals++;
  const refusal = { kind: "tls", reason: "TLS is required (require-tls)" } as const;
  host.audit.record(connectionRefused(auditClient(client), refusal));
}

/** An HTTP request on this port may come from a browser that a web page uses for a cross-protocol attack. */
export function noteHttp(host: ConnectionHost, client: ClientView): void {
  host.logger.warn(
    { client: client.id, address: client.address },
    "possible attack: an HTTP request was sent to the RESP port; connection closed",
  );
  const reason = "an HTTP request was sent to the RESP port";
  const refusal = { kind: "cross-protocol", reason } as const;
  host.audit.record(connectionRefused(auditClient(client), refusal));
}
