/** Runs the programs of the setup steps, and reports their failures. */
import { spawn } from "node:child_process";

const HEARTBEAT_MS = 15_000;
/** Only the last lines of a failed program's output are shown, because the reason is at the end. */
const OUTPUT_LINES_MAX = 25;

/** A failed setup step. `message` is shown to the user. */
class SetupError extends Error {}

export function progress(line: string): void {
  process.stderr.write(`ferrite: ${line}\n`);
}

export function exitOnSetupError(error: unknown): never {
  if (!(error instanceof SetupError)) throw error;
  progress(error.message);
  process.exit(1);
}

/** Runs a program, and shows its output only if it fails. */
export function runQuietly(
  command: string,
  args: readonly string[],
  options: { cwd: string; env?: NodeJS.ProcessEnv; what: string },
): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: options.cwd,
      env: options.env ?? process.env,
      stdio: ["ignore", "pipe", "pipe"],
    });
    const output: Buffer[] = [];
    child.stdout.on("data", (chunk) => output.push(chunk));
    child.stderr.on("data", (chunk) => output.push(chunk));
    const startedMs = Date.now();
    const heartbeat = setInterval(() => {
      const seconds = Math.round((Date.now() - startedMs) / 1000);
      progress(`${options.what}: still running after ${seconds} s`);
    }, HEARTBEAT_MS);
    child.on("error", (error) => {
      clearInterval(heartbeat);
      reject(new SetupError(`${options.what}: cannot run ${command}: ${error.message}`));
    });
    child.on("close", (code, signal) => {
      clearInterval(heartbeat);
      if (code === 0) {
        resolve();
        return;
      }
      const text = Buffer.concat(output).toString("utf8").trimEnd();
      reject(new SetupError(describeFailure(options.what, text, code, signal)));
    });
  });
}

function describeFailure(
  what: string,
  output: string,
  code: number | null,
  signal: NodeJS.Signals | null,
): string {
  const ended = signal === null ? `exit code ${code}` : `signal ${signal}`;
  const offline = /ENOTFOUND|EAI_AGAIN|ECONNREFUSED|ENETUNREACH|ETIMEDOUT|ERR_SOCKET_TIMEOUT/.test(
    output,
  );
  const advice = offline
    ? "\n" +
      "The npm registry cannot be reached. Only the first run needs it; after the " +
      "installation, no network is required."
    : "";
  const tail = output.split("\n").slice(-OUTPUT_LINES_MAX).join("\n");
  return `${what}:\n${tail}\n${what} failed (${ended}).${advice}`;
}
