/** Handshakes with `openssl s_client`, an independent TLS client. */
import { spawn } from "node:child_process";
import { findProgram } from "../../../e2e/harness/program.ts";
import type { ClientFiles } from "./test-authority.ts";

const OPENSSL = findProgram("openssl");
/** If openssl is missing, the tests are skipped, except with CI=true, where they fail. */
export const skipOpenssl: boolean = OPENSSL === null && process.env["CI"] !== "true";
if (skipOpenssl) process.stderr.write("skipped: openssl is not installed\n");

const TIMEOUT_MS = 100_000;

export interface Handshake {
  /** Combined stdout and stderr. */
  readonly text: string;
  readonly exitCode: number | null;
}

export interface HandshakeOptions {
  readonly client?: ClientFiles | null;
  /** Additional arguments, such as `-tls1_2`. */
  readonly words?: readonly string[];
  /** Data to send after the handshake. Default: PING and QUIT, so that the server closes. */
  readonly input?: string;
  /** Runs s_client interactively, where R renegotiates. Input is closed once the output matches this pattern. */
  readonly interactive?: RegExp;
}

/** Connects to a port of 127.0.0.1. */
export function sClient(port: number, options: HandshakeOptions = {}): Promise<Handshake> {
  const { client = null, words = [], input = "PING\r\nQUIT\r\n", interactive } = options;
  const files =
    client === null
      ? []
      : ["-cert", client.certFile, "-key", client.keyFile, "-CAfile", client.caFile];
  const mode = interactive === undefined ? ["-ign_eof"] : [];
  return new Promise((resolve, reject) => {
    const child = spawn(
      OPENSSL ?? "openssl",
      ["s_client", "-connect", `127.0.0.1:${port}`, ...mode, ...files, ...words],
      { timeout: TIMEOUT_MS, killSignal: "SIGKILL" },
    );
    let text = "";
    const onOutput = (bytes: Buffer): void => {
      text += bytes.toString("latin1");
      if (interactive?.test(text) === true) child.stdin.end();
    };
    child.stdout.on("data", onOutput);
    child.stderr.on("data", onOutput);
    child.once("error", reject);
    child.once("close", (exitCode) => resolve({ text, exitCode }));
    // Ignore EPIPE after a refused handshake.
    child.stdin.on("error", () => undefined);
    child.stdin.write(input);
    if (interactive === undefined) child.stdin.end();
  });
}
