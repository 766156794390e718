/**
 * Finds the process that opened a TCP connection. All nodes dial the same advertised address, so a proxy can only learn
 * a connection's origin from the kernel:
 *
 *   /proc/net/tcp        "  7: 0100007F:C350 0100007F:5BA0 01 ... <inode>": the endpoints of each socket
 *   /proc/<pid>/fd/*     links to "socket:[<inode>]"
 */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";

const LOCAL_COLUMN = 1;
const REMOTE_COLUMN = 2;
const INODE_COLUMN = 9;

/** Returns the one of `pids` that holds the socket, or null. */
export function dialingProcess(
  connection: { readonly dialerPort: number; readonly listenerPort: number },
  pids: readonly number[],
): number | null {
  const inode = inodeOf(readFileSync("/proc/net/tcp", "utf8"), connection);
  if (inode === null) return null;
  return pids.find((pid) => holds(pid, `socket:[${inode}]`)) ?? null;
}

function inodeOf(
  table: string,
  { dialerPort, listenerPort }: { readonly dialerPort: number; readonly listenerPort: number },
): string | null {
  for (const line of table.split("\n").slice(1)) {
    const columns = line.trim().split(/\s+/);
    if (portIn(columns[LOCAL_COLUMN]) !== dialerPort) continue;
    if (portIn(columns[REMOTE_COLUMN]) === listenerPort) return columns[INODE_COLUMN];
  }
  return null;
}

/** The port of "0100007F:C350". */
function portIn(endpoint: string | undefined): number {
  return Number.parseInt(endpoint?.split(":")[1] ?? "", 16);
}

function holds(pid: number, socket: string): boolean {
  try {
    return readdirSync(`/proc/${pid}/fd`).some((descriptor) => {
      return targetOf(`/proc/${pid}/fd/${descriptor}`) === socket;
    });
  } catch (error) {
    if (isGone(error)) return false;
    throw error;
  }
}

function targetOf(link: string): string | null {
  try {
    return readlinkSync(link);
  } catch (error) {
    if (isGone(error)) return null;
    throw error;
  }
}

/** The process exited or closed the file during the scan. */
function isGone(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === "ENOENT" || code === "ESRCH" || code === "EACCES";
}
