/** The socket on which `ferrite dev` accepts drills, one at a time. */
import { once } from "node:events";
import { chmod, rm } from "node:fs/promises";
import { createServer, type Server, type Socket } from "node:net";
import { createInterface } from "node:readline";
import {
  REQUEST_BYTES_MAX,
  type ControlAnswer,
  type ControlRequest,
  type DrillAct,
} from "./control-messages.ts";
import type { DrillHandler } from "./drill-handler.ts";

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
  let request: { readonly do?: unknown; readonly node?: unknown } | null;
  try {
    request = JSON.parse(line) as typeof request;
  } catch {
    // The caller replies that the request is unsupported.
    return null;
  }
  if (request?.do === "describe") return { do: "describe" };
  const { do: act, node } = request ?? {};
  if (typeof act !== "string" || typeof node !== "string" || !ACTS.includes(act)) return null;
  return { do: act as DrillAct, node };
}
