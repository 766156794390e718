/** Finds the process that listens on a port or Unix socket, through /proc. Works only on Linux. */
import { existsSync, readdirSync, readFileSync, readlinkSync } from "node:fs";
import { basename, resolve } from "node:path";
import { isIPv6, SocketAddress } from "node:net";

export interface Holder {
  /** Null for another user's process, whose descriptors are not readable. */
  readonly pid: number | null;
  /** Excludes the arguments, which may contain secrets. */
  readonly program: string | null;
  readonly user: string | null;
}

/** The listening state in /proc/net/tcp, and the corresponding flag in /proc/net/unix. */
const TCP_LISTEN = "0A";
const UNIX_LISTENING_FLAG = 0x1_00_00;
/** For these programs, the script's name is shown too. */
const INTERPRETER = /^(node|deno|bun|python|ruby|perl|php|java)[\d.]*$/;

interface Listening {
  readonly inode: string;
  readonly userId: string | null;
}

/** `host` is an IP address. Also finds a listener on the wildcard address. Returns null if none is found. */
export function portHolder(host: string, port: number): Holder | null {
  const found = [...tcpListeners("/proc/net/tcp"), ...tcpListeners("/proc/net/tcp6")].filter(
    (listener) => listener.port === port,
  );
  const wanted = canonical(host);
  const listener =
    found.find(({ address }) => address === wanted) ??
    found.find(({ address }) => address === "0.0.0.0" || address === "::");
  return listener === undefined ? null : holderOf(listener);
}

/** Returns null if no listener is found. */
export function socketHolder(path: string): Holder | null {
  for (const line of linesOf("/proc/net/unix")) {
    const [, , , flags = "", , , inode = "", ...name] = line
      .split(" ")
      .filter((word) => word !== "");
    const listens = (Number.parseInt(flags, 16) & UNIX_LISTENING_FLAG) !== 0;
    if (listens && name.join(" ") === path) return holderOf({ inode, userId: null });
  }
  return null;
}

/** `process 812 (redis-server)`, or as much of it as is known. */
export function describeHolder(holder: Holder | null): string {
  if (holder === null) return "another program";
  const { pid, program, user } = holder;
  if (pid !== null) return program === null ? `process ${pid}` : `process ${pid} (${program})`;
  return user === null ? "another program" : `a program of user ${user}`;
}

interface TcpListener extends Listening {
  readonly address: string;
  readonly port: number;
}

function tcpListeners(path: string): TcpListener[] {
  return linesOf(path).flatMap((line) => {
    const [, local = "", , state, , , , userId = "", , inode = ""] = line.trim().split(/\s+/);
    const [address = "", port = ""] = local.split(":");
    if (state !== TCP_LISTEN) return [];
    return [{ address: addressOf(address), port: Number.parseInt(port, 16), inode, userId }];
  });
}

/** The kernel prints each 32-bit word in host byte order, assumed to be little-endian. */
function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, "hex");
  bytes.swap32();
  if (bytes.length === 4) return bytes.join(".");
  const groups = Array.from({ length: 8 }, (_, at) => bytes.readUInt16BE(at * 2).toString(16));
  return canonical(groups.join(":"));
}

function canonical(address: string): string {
  return isIPv6(address) && !address.includes("%")
    ? new SocketAddress({ address, family: "ipv6" }).address
    : address;
}

function holderOf({ inode, userId }: Listening): Holder {
  const pid = processWith(`socket:[${inode}]`);
  return {
    pid,
    program: pid === null ? null : programOf(pid),
    user: userId === null ? null : userName(userId),
  };
}

/** The process that has the file open. */
function processWith(file: string): number | null {
  for (const name of entriesOf("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    const directory = `/proc/${name}/fd`;
    if (entriesOf(directory).some((fd) => linkOf(`${directory}/${fd}`) === file))
      return Number(name);
  }
  return null;
}

function programOf(pid: number): string | null {
  const [command = "", ...args] = textOf(`/proc/${pid}/cmdline`).split("\0");
  const program = basename(command.split(" ")[0] ?? "");
  if (program === "") return null;
  const script = INTERPRETER.test(program) ? args.find((arg) => !arg.startsWith("-")) : undefined;
  // The argument may instead be inline code (`node -e`) or an option's value.
  const isFile = script !== undefined && existsSync(resolve(`/proc/${pid}/cwd`, script));
  return isFile ? `${program} ${script}` : program;
}

function userName(userId: string): string | null {
  const entry = linesOf("/etc/passwd").find((line) => line.split(":")[2] === userId);
  return entry?.split(":")[0] ?? null;
}

function linesOf(path: string): string[] {
  return textOf(path).split("\n");
}

/** Errors are ignored: there may be no /proc, the process may have exited, or it may belong to another user. */

function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

function entriesOf(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

function linkOf(path: string): string | null {
  try {
    return readlinkSync(path);
  } catch {
    return null;
  }
}
