/** With require-tls, plaintext connections may run only the commands that health checks use. */
import type { RunnableCommand } from "../../../engine/commands/command.ts";
import type { Argv } from "../../../engine/resp/argv.ts";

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
