// @ts-check
/**
 * Runs a program in its own process group, so that nothing it starts outlives the test run: no
 * server, no simulator worker and no process that a test has paused with SIGSTOP.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";

import { startWatchdog, stopWithParent } from "../setup/child.mjs";

/**
 * Forwards SIGINT, SIGTERM and SIGHUP to the program, and stops it when our own parent (npm) has
 * been killed. The group is killed when the program exits or this process does.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {{ cwd: string, env?: NodeJS.ProcessEnv }} options
 * @returns {Promise<number>} the exit code
 */
export async function runInProcessGroup(command, args, options) {
  const child = spawn(command, args, {
    ...options,
    detached: true,
    stdio: ["ignore", "inherit", "inherit"],
  });
  await once(child, "spawn");
  const watchdog = startWatchdog(-Number(child.pid));
  for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
    process.on(signal, () => child.kill(signal));
  }
  stopWithParent(child);
  const [code, signal] = /** @type {[number | null, NodeJS.Signals]} */ (await once(child, "exit"));
  watchdog.stdin.end();
  await once(watchdog, "exit");
  return code ?? 128 + constants.signals[signal];
}
