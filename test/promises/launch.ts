/** Launches any version of Ferrite as a user would: a program, a working directory and a command line. */
import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { CHILD_ENVIRONMENT } from "../child-environment.ts";
import { freePortBase } from "../bench/peers/free-ports.ts";
import { until } from "../e2e/harness/cluster.ts";
import { clientOffsets, clusterOffsets, HTTP_OFFSET } from "../e2e/harness/dev-ports.ts";

/** The start timeout, which is long enough for a busy machine. */
const READY_TIMEOUT_MS = 150_000;
const STOP_TIMEOUT_MS = 100_000;

export interface Ports {
  readonly base: number;
  readonly clients: readonly number[];
  readonly http: readonly number[];
}

/** Free ports in the layout of `ferrite dev`, even for a single node. */
export async function freeClusterPorts(nodeCount: number): Promise<Ports> {
  const base = await freePortBase(clusterOffsets(nodeCount));
  const clients = clientOffsets(nodeCount).map((step) => base + step);
  return { base, clients, http: clients.map((port) => port + HTTP_OFFSET) };
}

/** Arguments of `ferrite dev`, with a long election timeout for a busy machine. */
export function devWords({ base }: Ports): readonly string[] {
  return ["dev", "--base-port", `${base}`, "--set", "election-timeout-ms=3000"];
}

export interface LaunchOptions {
  /** The JavaScript file that is `ferrite`. */
  readonly program: string;
  /** The working directory. Output goes to `output.txt` in it. */
  readonly folder: string;
  readonly words: readonly string[];
  readonly httpPorts: readonly number[];
}

/** All launched processes, which are killed on exit. */
const running = new Set<ChildProcess>();
process.once("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});

export class LaunchedFerrite {
  readonly #child: ChildProcess;
  readonly #outputFile: string;

  /** Resolves when every node is ready. Otherwise it rejects with the program's output. */
  static async start(options: LaunchOptions): Promise<LaunchedFerrite> {
    const ferrite = new LaunchedFerrite(options);
    try {
      for (const port of options.httpPorts) await ferrite.#ready(port);
      return ferrite;
    } catch (error) {
      await ferrite.end("SIGTERM");
      throw error;
    }
  }

  private constructor({ program, folder, words }: LaunchOptions) {
    this.#outputFile = join(folder, "output.txt");
    const output = openSync(this.#outputFile, "a", 0o600);
    this.#child = spawn(process.execPath, [program, ...words], {
      cwd: folder,
      env: { ...CHILD_ENVIRONMENT, HOME: folder },
      stdio: ["ignore", output, output],
    });
    closeSync(output);
    running.add(this.#child);
    this.#child.once("exit", () => running.delete(this.#child));
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Sends the signal and waits for the exit. */
  async end(signal: NodeJS.Signals): Promise<void> {
    this.#child.kill(signal);
    await until("ferrite has exited", () => this.#hasEnded, STOP_TIMEOUT_MS);
  }

  get #hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  async #ready(httpPort: number): Promise<void> {
    const isReady = async (): Promise<boolean> => {
      if (this.#hasEnded) throw new Error("ferrite has exited");
      const response = await fetch(`http://127.0.0.1:${httpPort}/readyz`).catch(() => null);
      return response?.status === 200;
    };
    try {
      await until(`the node with HTTP port ${httpPort} is ready`, isReady, READY_TIMEOUT_MS);
    } catch (error) {
      const output = readFileSync(this.#outputFile, "utf8");
      throw new Error(`${(error as Error).message}:\n${output}`, { cause: error });
    }
  }
}
