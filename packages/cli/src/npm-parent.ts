/**
 * Stops the program when the npm or npx process that runs it has been killed. npm cannot forward SIGKILL, and it forwards SIGTERM only
 * to the shell in which it runs the command, which exits and leaves the program running.
 */
import { readFileSync } from "node:fs";

/** Short enough that the SIGTERM counts as a duplicate if the whole process group has just received one. */
const CHECK_INTERVAL_MS = 100;

const FERRITE_COMMAND =
  /^(?:exec )?(?:['"]?(?:\S*\/)?ferrite['"]?|node scripts\/ferrite\.mjs)(?: |$)/;
const BACKGROUND_OPERATOR = /(?<![>&])&(?!&)/;

/**
 * Whether npm waits for this program. Every descendant of an npm script inherits the script's text, also one that is meant to
 * outlive it.
 */
export function isForegroundScript(script: string = ""): boolean {
  return FERRITE_COMMAND.test(script) && !BACKGROUND_OPERATOR.test(script);
}

export function stopWithNpm(): void {
  // A node with an IPC channel belongs to `ferrite dev`, which stops its nodes in order.
  if (process.connected || !isForegroundScript(process.env["npm_lifecycle_script"])) return;
  const parent = process.ppid;
  // Some shells replace themselves with the command. The parent is then npm itself, which may outlive its own parent.
  const isShell = readProcessFile(parent, "cmdline").split("\0")[1] === "-c";
  const npm = parentOf(parent);
  const check = setInterval(() => {
    if (process.ppid === parent && (!isShell || parentOf(parent) === npm)) return;
    clearInterval(check);
    process.kill(process.pid, "SIGTERM");
  }, CHECK_INTERVAL_MS).unref();
}

function parentOf(pid: number): string | undefined {
  return /^PPid:\s+(\d+)$/m.exec(readProcessFile(pid, "status"))?.[1];
}

/** Returns "" if the process has exited, or if the system has no /proc. */
function readProcessFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "latin1");
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT" || code === "ESRCH") return "";
    throw error;
  }
}
