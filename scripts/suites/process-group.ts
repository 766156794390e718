/**
 * Runs a program in its own process group, so that nothing it starts outlives the test run: no
 * server, no simulator worker and no process that a test has paused with SIGSTOP.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";

const FIRST_PARENT = process.ppid;
const PARENT_CHECK_INTERVAL_MS = 500;
/** The kernel closes the watchdog's input when this process exits, even by SIGKILL. */
const WATCHDOG = 'read -r _; kill -s KILL -- "$1" 2>/dev/null';

/**
 * Forwards SIGINT, SIGTERM and SIGHUP to the program, and stops it when our own parent (npm) has
 * been killed. The group is killed when the program exits or this process does.
 * @returns the exit code
 */
export async function runInProcessGroup(
  command: string,
  args: readonly string[],
  options: { cwd: string; env?: NodeJS.ProcessEnv },
): Promise<number> {
  const child = spawn(command, args, {
    ...options,
    detached: true,
    stdio: ["ignore", "inherit", "inherit"],
  });
  await once(child, "spawn");
  // The watchdog has its own session, so that a terminal's signals miss it.
  const watchdog = spawn("/bin/sh", ["-c", WATCHDOG, "watchdog", `-${child.pid}`], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.on(signal, () => child.kill(signal));
  }
  const check = setInterval(() => {
    if (process.ppid === FIRST_PARENT) return;
    clearInterval(check);
    child.kill("SIGTERM");
  }, PARENT_CHECK_INTERVAL_MS).unref();
  const [code, signal] = (await once(child, "exit")) as [number | null, NodeJS.Signals];
  watchdog.stdin.end();
  await once(watchdog, "exit");
  return code ?? 128 + constants.signals[signal];
}
