/** A real redis-server for one test, in a temporary directory. */
import { spawn, spawnSync } from "node:child_process";
import { copyFile, mkdtemp, rm } from "node:fs/promises";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { SocketTarget } from "./socket-target.ts";
import { connect } from "node:net";

/** The version of the reference server, with which Ferrite is compared. */
export const REDIS_VERSION = "8.8.0";
const CACHE = process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache");
/** The reference server. The default is where `.ci/tools` installs it. */
export const REDIS_SERVER: string =
  process.env["REDIS_SERVER"] ?? join(CACHE, "ferrite-ci-redis-8.8/bin/redis-server");
/** Debian's Redis 7.0. It is not a reference for replies, only a source and target of imports and exports. */
export const OLDER_REDIS_SERVER = "redis-server";
/** Valkey 9, which is not a reference for replies either. */
export const VALKEY_SERVER: string =
  process.env["VALKEY_SERVER"] ?? join(CACHE, "ferrite-ci-valkey-9.1/bin/valkey-server");
const READY_TIMEOUT_MS = 100_000;
const READY_POLL_MS = 20;

/** Returns the version of the binary, or "" if it is not installed. */
function installedVersion(binary: string): string {
  const { stdout } = spawnSync(binary, ["--version"], { encoding: "utf8" });
  return /v=([\d.]+)/.exec(stdout ?? "")?.[1] ?? "";
}

/** Returns the reason why the tests cannot run, or null. They are then skipped, or fail with CI=true. */
export function missingRedis(): string | null {
  return installedVersion(REDIS_SERVER) === REDIS_VERSION
    ? null
    : `skipped: ${REDIS_SERVER} is not redis-server ${REDIS_VERSION}; run "source .ci/tools" or set REDIS_SERVER`;
}

/** Like `missingRedis`, for tests that need both servers. */
export function missingRedisOrValkey(): string | null {
  return installedVersion(VALKEY_SERVER).startsWith("9.")
    ? missingRedis()
    : `skipped: ${VALKEY_SERVER} is not valkey-server 9; run "source .ci/tools" or set VALKEY_SERVER`;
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
  more: readonly string[] = [],
  binary: string = REDIS_SERVER,
): Promise<RedisServer> {
  const directory = await mkdtemp(join(tmpdir(), "ferrite-redis-"));
  if (rdbFile !== null) await copyFile(rdbFile, join(directory, "dump.rdb"));
  const path = join(directory, "redis.sock");
  const address = ["--port", String(port), "--bind", "127.0.0.1", "--unixsocket", path];
  const options = [...address, "--dir", directory, "--save", ""];
  const child = spawn(binary, [...options, ...more], {
    stdio: "ignore",
  });
  const exited = new Promise<void>((resolve) => {
    child.once("exit", () => resolve());
    child.once("error", () => resolve());
  });
  const deadline = Date.now() + READY_TIMEOUT_MS;
  while (!(await answersPing(path))) {
    if (child.exitCode !== null) throw new Error(`${binary} exited with status ${child.exitCode}`);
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
