/** Builds the `World` from the real process, and runs the command line with it. */
import { closeSync, openSync } from "node:fs";
import { hostname } from "node:os";
import { setFlagsFromString } from "node:v8";
import { FERRITE_VERSION } from "@ferrite/node/version";
import { endProcess, endThreads, waitForReaders, watchThreads } from "./process-end.ts";
import { reportUnexpected, run } from "./program.ts";
import { keepCompiledCode, settleGlobals, tuneEngine } from "./start/runtime.ts";
import { systemdNotify } from "./start/service-manager.ts";
import { screenOf, chooseStyle } from "./terminal/screen.ts";
import { standardInput } from "./terminal/standard-input.ts";
import { withTypedCommands } from "./terminal/typed-command.ts";
import { READER_GONE_EXIT_CODE, type World } from "./world.ts";

const isTerminal = process.stdout.isTTY;
const script = process.argv[1] ?? "";

/** How long the final output of a long-running command waits for a slow reader. */
const FLUSH_TIMEOUT_MS = 1000;

/** The process's own streams, until `outliveOutput` replaces them with ones that survive a failing reader. */
let output: Readonly<Record<"stdout" | "stderr", { write(text: string): void }>> = process;
let flushOutput = (): Promise<unknown> => waitForReaders(process.stdout, process.stderr);

const notices = screenOf(process.stderr, process.env);

const world: World = {
  print: (line) => output.stdout.write(`${line}\n`),
  async writeBytes(pieces) {
    let writtenBytes = 0;
    for await (const piece of pieces) {
      await new Promise<void>((resolve, reject) => {
        process.stdout.write(piece, (error) => (error ? reject(error) : resolve()));
      });
      writtenBytes += piece.length;
    }
    return writtenBytes;
  },
  complain: (line) => {
    notices?.clearLine();
    output.stderr.write(`${withTypedCommands(world, line)}\n`);
  },
  async outliveOutput() {
    const { standardError, standardOutput } = await import("@ferrite/node/logging");
    const outputs = { stdout: standardOutput(), stderr: standardError() };
    output = outputs;
    flushOutput = () =>
      Promise.all(Object.values(outputs).map((lines) => lines.flush(FLUSH_TIMEOUT_MS)));
  },
  style: chooseStyle(process.env, isTerminal, process.stdout.columns),
  isTerminal,
  screens: {
    output: screenOf(process.stdout, process.env),
    notices,
  },
  terminalIsGone: () => isTerminal && !canOpenTerminal(),
  input: standardInput(process.stdin, process.stderr),
  environment: process.env,
  workingDirectory: process.cwd(),
  hostname: hostname(),
  version: FERRITE_VERSION,
  self: { executable: process.execPath, args: [...process.execArgv, script] },
  async startNode(options) {
    settleGlobals(globalThis);
    const { startNode } = await import("@ferrite/node");
    const node = await startNode({ ...options, ownsProcess: true });
    keepCompiledCode();
    tuneEngine(setFlagsFromString);
    return node;
  },
  notifySystemd: (assignments) => systemdNotify(assignments, process.env),
  process: {
    pid: process.pid,
    on: process.on.bind(process),
    off: process.off.bind(process),
    send: process.send?.bind(process),
    disconnect() {
      // The parent may have disconnected first.
      if (process.connected) process.disconnect?.();
    },
    exit: endProcess,
  },
};

process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code === "EPIPE") process.exit(READER_GONE_EXIT_CODE);
  endWithoutOutput(error);
});
// An error on standard error cannot be reported anywhere. The exit status still shows a failure.
process.stderr.on("error", () => undefined);
watchThreads();
// This also receives unhandled rejections. A node that crashes keeps its stack, because its output is a log.
if (process.argv[2] !== "start") {
  process.on("uncaughtException", (error) => {
    reportUnexpected(error, world);
    endProcess(1);
  });
}

function endWithoutOutput(error: Error): never {
  world.complain(`ferrite: standard output cannot be written: ${error.message}`);
  process.exit(1);
}

/** Opening /dev/tty fails once the terminal has been closed. */
function canOpenTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    // The failure is the result.
    return false;
  }
}

const code = await run(process.argv.slice(2), world);
await flushOutput();
// The error event for the last lines would come too late. EPIPE is fine, because the reader has what it wanted.
const lost: NodeJS.ErrnoException | null = process.stdout.errored;
if (lost !== null && lost.code !== "EPIPE") endWithoutOutput(lost);
await endThreads();
// Exit explicitly, because a failed node may leave handles open.
endProcess(code);
