/** A drill's view of a development cluster: its leader, and whether all nodes are healthy. */
import { setTimeout as pause } from "node:timers/promises";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { withSession } from "../connection/operator-login.ts";
import {
  controlPath,
  type DescribedNode,
  type ControlAnswer,
  type ControlRequest,
  type DrillAct,
} from "../dev/control-socket.ts";
import { CliError, nullOnFailure } from "../errors.ts";
import { readStatus, type NodeReport } from "../status/node-report.ts";
import type { World } from "../world.ts";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { createInterface, type Interface } from "node:readline";
import { isThere } from "@ferrite/node/text-files";
import { runningNodes } from "../dev/local-cluster.ts";
import { shortPath } from "../terminal/paths.ts";

const WHY =
  "A drill kills processes and deletes data, so it only works on a cluster run by `ferrite " +
  "dev`.";

/** The client of the control socket of `ferrite dev`. A drill can therefore reach only a development cluster. */
export class DevControl {
  readonly #socket: Socket;
  readonly #lines: Interface;
  readonly #answers: AsyncIterator<string>;

  /** @throws CliError refused, with the reason why the folder is not a running development cluster */
  static async connect(world: World, dataDirectory: string): Promise<DevControl> {
    const socket = connect(controlPath(world, dataDirectory));
    const failure = await once(socket, "connect").then(
      () => null,
      (error: unknown) => error,
    );
    if (failure === null) return new DevControl(socket);
    const folder = shortPath(world.workingDirectory, dataDirectory);
    const what = await whatItIs(folder, dataDirectory);
    throw new CliError("refused", `${what}. ${WHY}`, { cause: failure });
  }

  private constructor(socket: Socket) {
    this.#socket = socket;
    // `#ask` notices a closed socket by the missing reply.
    socket.on("error", () => undefined);
    this.#lines = createInterface({ input: socket });
    this.#answers = this.#lines[Symbol.asyncIterator]();
  }

  async describe(): Promise<readonly DescribedNode[]> {
    return await this.#ask({ do: "describe" });
  }

  async act(act: DrillAct, node: string): Promise<void> {
    await this.#ask({ do: act, node });
  }

  /** `ferrite dev` then repairs any remaining faults. */
  [Symbol.dispose](): void {
    this.#lines.close();
    this.#socket.destroy();
  }

  async #ask(request: ControlRequest): Promise<readonly DescribedNode[]> {
    this.#socket.write(`${JSON.stringify(request)}\n`);
    // If `ferrite dev` is killed before it reads the request, the socket ends with an error.
    const next = await this.#answers.next().catch(() => null);
    if (next === null || next.done === true)
      throw new CliError("unreachable", "`ferrite dev` has exited");
    const answer = JSON.parse(next.value) as ControlAnswer;
    if (answer.ok) return answer.nodes;
    throw new CliError("refused", answer.problem);
  }
}

/** Explains why the control socket does not respond. */
async function whatItIs(folder: string, dataDirectory: string): Promise<string> {
  if (!isThere(dataDirectory)) return `there is no development cluster in ${folder}`;
  if (isThere(`${dataDirectory}/identity.json`)) {
    return `${folder} contains the data of a node that does not belong to a development cluster`;
  }
  const running = await runningNodes(dataDirectory);
  if (running.length === 0) return `no development cluster is running in ${folder}`;
  const names = running.map(({ name }) => name).join(", ");
  return `${names} of ${folder} are running, but not under a \`ferrite dev\` of this version`;
}

const POLL_MS = 50;
/** Allows a node with an empty disk to receive all data. */
const RECOVERY_TIMEOUT_MS = 120_000;
/** Short, so that a paused node does not hold up the drill. */
const STATUS_TIMEOUT_MS = 1000;

export class WatchedCluster {
  readonly control: DevControl;
  readonly nodes: readonly DescribedNode[];
  readonly #world: World;
  readonly #flags: ConnectionFlags;

  constructor(
    world: World,
    flags: ConnectionFlags,
    control: DevControl,
    nodes: readonly DescribedNode[],
  ) {
    this.#world = world;
    this.#flags = flags;
    this.control = control;
    this.nodes = nodes;
  }

  flagsOf(name: string): ConnectionFlags {
    const node = this.nodes.find((each) => each.name === name);
    return { ...this.#flags, host: "127.0.0.1", port: node?.port ?? 0 };
  }

  /** Returns null if the node does not reply with its status, for any reason. */
  async statusOf(name: string): Promise<NodeReport | null> {
    const flags = { ...this.flagsOf(name), timeout: STATUS_TIMEOUT_MS };
    return await withSession(this.#world, flags, readStatus).catch(nullOnFailure());
  }

  /** Waits for a leader that is not `except`. */
  async leader(except: string | null = null): Promise<string> {
    return await this.#until("there is no leader", async () => {
      const others = this.nodes.filter(({ name }) => name !== except);
      const reports = await Promise.all(others.map(({ name }) => this.statusOf(name)));
      return reports.find((report) => report?.role === "leader")?.nodeName ?? null;
    });
  }

  /** Waits until every node serves, votes, and is connected to all others. */
  async untilHealthy(): Promise<void> {
    await this.#until("the cluster has not recovered", async () => {
      const reports = await Promise.all(this.nodes.map(({ name }) => this.statusOf(name)));
      const isWhole = reports.every((report) => report !== null && this.#isHealthy(report));
      if (isWhole) return true;
      for (const { name, isRunning, logFile } of await this.control.describe()) {
        if (isRunning) continue;
        throw new CliError("startFailed", `${name} is no longer running: see ${logFile}`);
      }
      return null;
    });
  }

  #isHealthy({ leaderId, writeRefusal, members, commitIndex, appliedIndex }: NodeReport): boolean {
    return (
      leaderId !== null &&
      writeRefusal === null &&
      members.length === this.nodes.length &&
      members.every(({ learner, connected }) => connected && !learner) &&
      appliedIndex >= commitIndex
    );
  }

  async #until<T>(problem: string, look: () => Promise<T | null>): Promise<T> {
    const endMs = Date.now() + RECOVERY_TIMEOUT_MS;
    while (Date.now() < endMs) {
      const found = await look();
      if (found !== null) return found;
      await pause(POLL_MS);
    }
    throw new CliError("unreachable", `${problem} after ${RECOVERY_TIMEOUT_MS / 1000} s`);
  }
}
