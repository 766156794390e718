/** The socket on which `ferrite dev` accepts drills, one at a time. It injects their faults, and repairs them when the drill disconnects. */
import type { PlannedNode } from "./plan.ts";
import { once } from "node:events";
import { chmod, rm } from "node:fs/promises";
import { createServer, type Server, type Socket } from "node:net";
import { createInterface } from "node:readline";
import type { ChildNode, DevCluster } from "./cluster.ts";
import { join } from "node:path";
import { shortPath } from "../terminal/paths.ts";
import type { World } from "../world.ts";
import { parseJson } from "../errors.ts";

/**
 * The actions on a node:
 *   kill    SIGKILL, to simulate a crash
 *   pause   SIGSTOP
 *   resume  SIGCONT
 *   wipe    delete its data; the node must not be running
 *   start   start it, without waiting until it serves
 */
export type DrillAct = "kill" | "pause" | "resume" | "wipe" | "start";

/**
 * The protocol between `ferrite drill` and `ferrite dev`: one JSON line per request and reply, over a Unix socket in
 * the cluster's folder. File permissions restrict access.
 */
export type ControlRequest =
  | { readonly do: "describe" }
  | { readonly do: DrillAct; readonly node: string };

export type DescribedNode = Pick<PlannedNode, "name" | "shardId" | "port" | "logFile"> & {
  readonly isRunning: boolean;
};

export type ControlAnswer =
  | { readonly ok: true; readonly nodes: readonly DescribedNode[] }
  | { readonly ok: false; readonly problem: string };

export const REQUEST_BYTES_MAX = 1024;

/** Relative if possible, because socket paths are limited to about 100 characters. */
export function controlPath(world: World, dataDirectory: string): string {
  return shortPath(world.workingDirectory, join(dataDirectory, "control"));
}

export class DrillHandler {
  readonly #cluster: DevCluster;
  readonly #announce: (line: string) => void;
  readonly #paused: Set<string> = new Set();

  constructor(cluster: DevCluster, announce: (line: string) => void) {
    this.#cluster = cluster;
    this.#announce = announce;
  }

  describe(): readonly DescribedNode[] {
    return this.#cluster.nodes.map(({ plan, isRunning }) => ({
      name: plan.name,
      shardId: plan.shardId,
      port: plan.port,
      isRunning,
      logFile: plan.logFile,
    }));
  }

  /** Resolves with null on success, or with the reason why the action is impossible. */
  async carryOut(act: DrillAct, name: string): Promise<string | null> {
    const node = this.#cluster.nodes.find(({ plan }) => plan.name === name);
    if (node === undefined) return `there is no ${name} in this cluster`;
    if ((act === "start" || act === "wipe") === node.isRunning) {
      return node.isRunning ? `${name} is running` : `${name} is not running`;
    }
    if (act === "wipe" && !node.isEndedByDrill) {
      return `${name} was not killed by a drill, so its data is kept`;
    }
    await this.#do(act, node);
    return null;
  }

  async #do(act: DrillAct, node: ChildNode): Promise<void> {
    const { name, directory } = node.plan;
    switch (act) {
      case "kill":
        node.isEndedByDrill = true;
        node.signal("SIGKILL");
        await node.exited;
        return this.#announce(`Drill: ${name} was killed`);
      case "pause":
        this.#paused.add(name);
        node.signal("SIGSTOP");
        return this.#announce(`Drill: ${name} is paused`);
      case "resume":
        this.#paused.delete(name);
        node.signal("SIGCONT");
        return this.#announce(`Drill: ${name} is resumed`);
      case "wipe":
        await rm(directory, { recursive: true, force: true });
        return this.#announce(`Drill: the data of ${name} was deleted`);
      case "start":
        return this.#start(node);
    }
  }

  /** Resumes and restarts the affected nodes after the drill has ended for any reason. */
  async repair(): Promise<void> {
    for (const name of this.#paused) await this.carryOut("resume", name);
    const ended = this.#cluster.nodes.filter((node) => node.isEndedByDrill);
    await Promise.all(ended.map((node) => node.exited));
    for (const node of ended) this.#start(node);
  }

  #start(ended: ChildNode): void {
    this.#cluster.startAgain(ended);
    this.#announce(`Drill: ${ended.plan.name} is restarted`);
  }
}

const ACTS: readonly string[] = ["kill", "pause", "resume", "wipe", "start"] satisfies DrillAct[];

export class ControlSocket {
  readonly #server: Server;
  readonly #drills: DrillHandler;
  readonly #clients: Set<Socket> = new Set();
  /** The drill that has injected a fault, until the cluster is repaired. */
  #drill: Socket | null = null;

  /** @throws a system error */
  static async open(path: string, drills: DrillHandler): Promise<ControlSocket> {
    // A killed process may have left the socket. No other cluster uses the folder, which was checked at the start.
    await rm(path, { force: true });
    const server = createServer();
    await once(server.listen(path), "listening");
    await chmod(path, 0o600);
    return new ControlSocket(server, drills);
  }

  private constructor(server: Server, drills: DrillHandler) {
    this.#server = server;
    this.#drills = drills;
    server.on("connection", (socket) => void this.#serve(socket));
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#clients) socket.destroy();
  }

  async #serve(socket: Socket): Promise<void> {
    this.#clients.add(socket);
    // The close handler deals with every kind of disconnect.
    socket.on("error", () => undefined);
    socket.once("close", () => void this.#left(socket));
    const limited = socket.on("data", (bytes: Buffer) => {
      if (bytes.length > REQUEST_BYTES_MAX) socket.destroy();
    });
    for await (const line of linesOf(limited)) {
      const answer = await this.#answer(socket, line);
      if (!socket.writable) return;
      socket.write(`${JSON.stringify(answer)}\n`);
    }
  }

  async #answer(socket: Socket, line: string): Promise<ControlAnswer> {
    const request = parse(line);
    if (request === null)
      return { ok: false, problem: "this version does not support the request" };
    if (request.do !== "describe") {
      // The close handler may have run already, and nothing would then repair the fault.
      if (socket.destroyed) return { ok: false, problem: "the drill has ended" };
      if (this.#drill !== null && this.#drill !== socket) {
        return { ok: false, problem: "another drill is in progress" };
      }
      this.#drill = socket;
      const problem = await this.#drills.carryOut(request.do, request.node);
      if (problem !== null) return { ok: false, problem };
    }
    return { ok: true, nodes: this.#drills.describe() };
  }

  async #left(socket: Socket): Promise<void> {
    this.#clients.delete(socket);
    if (this.#drill !== socket) return;
    // Do not restart nodes while the cluster is stopping.
    if (this.#server.listening) await this.#drills.repair();
    this.#drill = null;
  }
}

/** If a drill is killed before it reads its reply, the socket ends with an error, which readline throws. */
async function* linesOf(socket: Socket): AsyncGenerator<string> {
  try {
    yield* createInterface({ input: socket });
  } catch {
    // The drill has disconnected, and the close handler repairs its faults.
  }
}

function parse(line: string): ControlRequest | null {
  const request = parseJson(line) as { readonly do?: unknown; readonly node?: unknown } | null;
  if (request?.do === "describe") return { do: "describe" };
  const { do: act, node } = request ?? {};
  if (typeof act !== "string" || typeof node !== "string" || !ACTS.includes(act)) return null;
  return { do: act as DrillAct, node };
}
