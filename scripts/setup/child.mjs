// @ts-check
import { spawn } from "node:child_process";
import { constants } from "node:os";

/** The terminal and npm both send a signal, so two deliveries within this time count as one. */
const SIGNAL_ECHO_MS = 500;
const FIRST_PARENT = process.ppid;
const PARENT_CHECK_INTERVAL_MS = 500;
/** The kernel closes the watchdog's input when this process exits, even by SIGKILL. */
const WATCHDOG = 'read -r _; kill -s KILL -- "$1" 2>/dev/null';
const HEARTBEAT_MS = 15_000;
/** Only the last lines of a failed program's output are shown, because the reason is at the end. */
const OUTPUT_LINES_MAX = 25;

/** A failed setup step. `message` is shown to the user. */
export class SetupError extends Error {
  /** @param {string} message */
  constructor(message) {
    super(message);
    this.name = "SetupError";
    this.code = "ERR_FERRITE_SETUP";
  }
}

/** @param {string} line */
export function progress(line) {
  process.stderr.write(`ferrite: ${line}\n`);
}

/**
 * Runs a program, and shows its output only if it fails.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {{ cwd: string, env?: NodeJS.ProcessEnv, what: string }} options
 * @returns {Promise<void>}
 */
export function runQuietly(command, args, options) {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: options.cwd,
      env: options.env ?? process.env,
      stdio: ["ignore", "pipe", "pipe"],
    });
    /** @type {Buffer[]} */
    const output = [];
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

/**
 * Runs a program in the foreground with this process's input and output, and forwards SIGINT, SIGTERM and SIGHUP
 * to it. Resolves with the exit code for this process. If this process is killed, so is the program.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {{ cwd: string, env?: NodeJS.ProcessEnv, stopsWithParent?: boolean }} options
 * @returns {Promise<number>}
 */
export function runInForeground(command, args, options) {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: options.cwd,
      env: options.env ?? process.env,
      stdio: "inherit",
    });
    // On Windows, Node.js itself kills its children when it exits.
    if (child.pid !== undefined && process.platform !== "win32") {
      const watchdog = startWatchdog(child.pid);
      child.once("exit", () => watchdog.kill("SIGKILL"));
    }
    if (options.stopsWithParent === true) stopWithParent(child);
    const stopForwarding = forwardSignals(child);
    child.on("error", (error) => {
      stopForwarding();
      reject(new SetupError(`cannot run ${command}: ${error.message}`));
    });
    child.on("close", (code, signal) => {
      stopForwarding();
      resolve(code ?? 128 + (signal === null ? 1 : constants.signals[signal]));
    });
  });
}

/**
 * Starts a shell that kills the target when its input is closed. It has its own session, so that a terminal's signals miss it.
 * @param {number} target a process ID, or the negated ID of a process group
 */
export function startWatchdog(target) {
  return spawn("/bin/sh", ["-c", WATCHDOG, "watchdog", String(target)], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  }).on("error", (error) => {
    progress(`the program will keep running if this process is killed: ${error.message}`);
  });
}

/**
 * Sends SIGTERM to the child once our own parent, such as npm, has been killed.
 * @param {import("node:child_process").ChildProcess} child
 */
export function stopWithParent(child) {
  const check = setInterval(() => {
    if (process.ppid === FIRST_PARENT) return;
    clearInterval(check);
    child.kill("SIGTERM");
  }, PARENT_CHECK_INTERVAL_MS).unref();
}

/**
 * A terminal's Ctrl-C reaches every process of the foreground group by itself. If it were forwarded too,
 * the child would treat it as a second Ctrl-C.
 * @param {import("node:child_process").ChildProcess} child
 * @returns {() => void} ends the forwarding
 */
function forwardSignals(child) {
  /** @type {Map<NodeJS.Signals, number>} */
  const lastSentMs = new Map();
  /** @param {NodeJS.Signals} signal */
  const forward = (signal) => {
    const nowMs = Date.now();
    const deliveredByTerminal = signal === "SIGINT" && process.stdin.isTTY;
    if (deliveredByTerminal || nowMs - (lastSentMs.get(signal) ?? 0) < SIGNAL_ECHO_MS) {
      return;
    }
    lastSentMs.set(signal, nowMs);
    child.kill(signal);
  };
  /** @type {readonly NodeJS.Signals[]} */
  const signals = ["SIGINT", "SIGTERM", "SIGHUP"];
  for (const signal of signals) {
    process.on(signal, forward);
  }
  return () => {
    for (const signal of signals) {
      process.off(signal, forward);
    }
  };
}

/**
 * @param {string} what
 * @param {string} output
 * @param {number | null} code
 * @param {NodeJS.Signals | null} signal
 * @returns {string}
 */
function describeFailure(what, output, code, signal) {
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
