/** A real redis-server for one test, in a temporary directory. */
import { spawn, spawnSync } from "node:child_process";
import { copyFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SocketTarget } from "./socket-target.ts";
import { connect } from "node:net";

/** The version that the compatibility tests were written against. */
export const REDIS_VERSION = "7.0.15";
/** REDIS_SERVER names another binary of that version. */
const BINARY = process.env["REDIS_SERVER"] ?? "redis-server";
/** Redis 8, for newer features. Set REDIS_8_SERVER, unless REDIS_SERVER is that version. */
const NEWER_BINARY = process.env["REDIS_8_SERVER"] ?? BINARY;
/** Redis 7.4, for hash field expiry. */
const BINARY_7_4 = process.env["REDIS_7_4_SERVER"] ?? BINARY;
const READY_TIMEOUT_MS = 100_000;
const READY_POLL_MS = 20;

/** The version of the binary, "" when there is none. */
export function installedVersion(binary: string = BINARY): string {
  const { stdout } = spawnSync(binary, ["--version"], { encoding: "utf8" });
  return /v=([\d.]+)/.exec(stdout ?? "")?.[1] ?? "";
}

/** Returns the configured or installed binary of exactly this version, or null. */
export function binaryOf(version: string): string | null {
  return (
    [BINARY, BINARY_7_4, NEWER_BINARY].find((binary) => installedVersion(binary) === version) ??
    null
  );
}

/** Prints and returns the reason to skip `suite`, or returns null. Debian has no Redis 8, so it needs micromamba. */
export function missingRedis8(suite: string): string | null {
  if (/^([89]|\d\d)\./.test(installedVersion(NEWER_BINARY))) return null;
  const reason = `skipped: ${suite}: REDIS_8_SERVER names no redis-server of version 8`;
  process.stderr.write(`${reason}\n`);
  return reason;
}

export function startRedis8(
  port = 0,
  rdbFile: string | null = null,
  more: readonly string[] = [],
): Promise<RedisServer> {
  return startRedis(port, rdbFile, 16, more, NEWER_BINARY);
}

/** Returns the reason why the tests cannot run, or null. They are then skipped, or fail with CI=true. */
export function missingRedis(): string | null {
  const { stdout } = spawnSync(BINARY, ["--version"], { encoding: "utf8" });
  if (typeof stdout !== "string") return `skipped: redis-server ${REDIS_VERSION} is not installed`;
  if (stdout.includes(`v=${REDIS_VERSION}`)) return null;
  return `skipped: redis-server is not ${REDIS_VERSION} but ${stdout.trim()}`;
}

/** The socket file appears before the server listens, and the server refuses requests while it loads. */
function answersPing(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ path }, () => socket.write("PING\r\n"));
    socket.once("data", (bytes) => {
      resolve(bytes.toString() === "+PONG\r\n");
      socket.destroy();
    });
    socket.once("error", () => resolve(false));
  });
}
export interface RedisServer {
  readonly target: SocketTarget;
  stop(): Promise<void>;
}

/**
 * Starts the server on a Unix socket, and on a loopback TCP port if one is given. It loads `rdbFile` if given, and
 * never saves.
 */
export async function startRedis(
  port = 0,
  rdbFile: string | null = null,
  databases = 16,
  more: readonly string[] = [],
  binary: string = BINARY,
): Promise<RedisServer> {
  const directory = await mkdtemp(join(tmpdir(), "ferrite-redis-"));
  if (rdbFile !== null) await copyFile(rdbFile, join(directory, "dump.rdb"));
  const path = join(directory, "redis.sock");
  const address = ["--port", String(port), "--bind", "127.0.0.1", "--unixsocket", path];
  const options = [...address, "--dir", directory, "--save", ""];
  const child = spawn(binary, [...options, "--databases", String(databases), ...more], {
    stdio: "ignore",
  });
  const exited = new Promise<void>((resolve) => {
    child.once("exit", () => resolve());
    child.once("error", () => resolve());
  });
  const deadline = Date.now() + READY_TIMEOUT_MS;
  while (!(await answersPing(path))) {
    if (Date.now() > deadline) throw new Error("redis-server did not serve in time");
    await new Promise((resolve) => setTimeout(resolve, READY_POLL_MS));
  }
  return {
    target: new SocketTarget(
      `redis-server ${installedVersion(binary)}`,
      port === 0 ? { path } : { host: "127.0.0.1", port },
    ),
    stop: async () => {
      child.kill("SIGKILL");
      await exited;
      await rm(directory, { recursive: true, force: true });
    },
  };
}
