/** Runs a script on one redis-server with an append-only file, for its replies or under callgrind for its instructions. */
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { ReplyReader } from "../../../packages/node/src/engine/resp/reply-reader.ts";
import { BenchError } from "../errors.ts";
import { REDIS_SERVER } from "../peers/programs.ts";
import { pipelineOf } from "../wide/pipelined.ts";
import { CALLGRIND, ENVIRONMENT, exitOf, RUN_MS_MAX, totalOf } from "./callgrind.ts";
import { alone, connectionCount, type Round, type Script, type Send } from "./script.ts";

/** The periodic tasks run often, so that they finish growing the keyspace's table during the warm-up. */
const SETTINGS = {
  port: "0",
  save: "",
  appendonly: "yes",
  appendfsync: "no",
  "auto-aof-rewrite-percentage": "0",
  hz: "100",
  "enable-debug-command": "local",
};

const PAUSE_MS_MAX = 60_000;
const PAUSE_POLL_MS = 0.1;
const NEVER_NOTIFIED = new Int32Array(new SharedArrayBuffer(4));

class Client {
  readonly socket: Socket;
  readonly #chunks: Buffer[] = [];
  #repliesLeft = 0;
  #replies = Promise.withResolvers<Buffer>();

  constructor(path: string) {
    const reader = new ReplyReader(0, () => this.#repliesLeft--);
    const fail = (): void => {
      if (this.#repliesLeft > 0) this.#replies.reject(new BenchError("redis-server did not reply"));
    };
    this.socket = connect(path).on("error", fail).on("close", fail);
    this.socket.on("data", (chunk: Buffer) => {
      this.#chunks.push(chunk);
      reader.feed(chunk);
      if (this.#repliesLeft === 0) this.#replies.resolve(Buffer.concat(this.#chunks.splice(0)));
    });
  }

  send({ bytes, count }: Send): Promise<Buffer> {
    this.#repliesLeft = count;
    this.#replies = Promise.withResolvers();
    this.socket.write(bytes);
    return this.#replies.promise;
  }
}

export class Redis implements AsyncDisposable {
  readonly folder: string = mkdtempSync(join(tmpdir(), "ferrite-cost-"));
  readonly socket: string = join(this.folder, "socket");
  readonly #server: ChildProcess;
  readonly #closed: Promise<unknown>;
  readonly #clients: Client[] = [];

  /** `wrapper` is a command that runs the server. */
  static async start(wrapper: readonly string[] = []): Promise<Redis> {
    const redis = new Redis(wrapper);
    const log: string[] = [];
    for await (const line of createInterface({ input: redis.#server.stdout! })) {
      if (line.includes("Ready to accept connections")) return redis;
      log.push(line);
    }
    await redis[Symbol.asyncDispose]();
    throw new BenchError(`redis-server did not start:\n${log.join("\n")}`);
  }

  private constructor(wrapper: readonly string[]) {
    const settings = Object.entries({ ...SETTINGS, unixsocket: this.socket });
    const args = settings.flatMap(([name, value]) => [`--${name}`, value]);
    const [command, ...rest] = [...wrapper, REDIS_SERVER, ...args];
    this.#server = spawn(command, rest, {
      cwd: this.folder,
      env: ENVIRONMENT,
      stdio: ["ignore", "pipe", "inherit"],
      timeout: RUN_MS_MAX,
      killSignal: "SIGKILL",
    });
    this.#closed = exitOf(this.#server);
  }

  /** Returns the replies to each pipeline. */
  async run(rounds: readonly Round[], keepsRoundsWhole = false): Promise<Buffer[]> {
    for (const count = connectionCount(rounds); this.#clients.length < count;) {
      this.#clients.push(new Client(this.socket));
      await once(this.#clients.at(-1)!.socket, "connect");
    }
    const replies: Buffer[] = [];
    for (const round of rounds) {
      // A paused server finds the whole round in one iteration of its event loop, as Ferrite does.
      if (keepsRoundsWhole) this.#pause();
      const pending = round.map((send) => this.#clients[send.connection].send(send));
      if (keepsRoundsWhole) this.#server.kill("SIGCONT");
      replies.push(...(await Promise.all(pending)));
    }
    return replies;
  }

  /** Sends a monitor command to callgrind. */
  async control(...words: readonly string[]): Promise<void> {
    await promisify(execFile)("vgdb", [`--pid=${this.#server.pid}`, ...words]);
  }

  #pause(): void {
    this.#server.kill("SIGSTOP");
    const endMs = process.uptime() * 1000 + PAUSE_MS_MAX;
    // The state is T when the process has stopped, and Z if it has exited.
    while (!/\) [TZ] /.test(readFileSync(`/proc/${this.#server.pid}/stat`, "latin1"))) {
      if (process.uptime() * 1000 > endMs) throw new BenchError("redis-server did not pause");
      Atomics.wait(NEVER_NOTIFIED, 0, 0, PAUSE_POLL_MS);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { socket } of this.#clients) socket.destroy();
    this.#server.kill("SIGKILL");
    await this.#closed;
    rmSync(this.folder, { recursive: true });
  }
}

export async function repliesOfRedis({ setup, warmup, counted }: Script): Promise<Buffer[]> {
  await using redis = await Redis.start();
  return await redis.run([...setup, ...warmup, ...counted]);
}

/** Returns the instructions per request. `libraries` is the folder of `fixed-seeds.so`. */
export async function countRedis(
  { setup, warmup, counted, requests }: Script,
  libraries: string,
): Promise<number> {
  const preload = `LD_PRELOAD=${join(libraries, "fixed-seeds.so")}`;
  await using redis = await Redis.start([
    "env",
    preload,
    ...CALLGRIND,
    "--callgrind-out-file=counts",
  ]);
  await redis.run([...setup, ...warmup]);
  // How many periodic tasks fall into the count would depend on the machine's speed.
  await redis.run([alone(pipelineOf([["DEBUG", "PAUSE-CRON", 1]]))]);
  await redis.control("instrumentation", "on");
  await redis.run(counted, true);
  await redis.control("dump");
  return Math.round(totalOf(readFileSync(join(redis.folder, "counts.1"), "utf8")) / requests);
}
