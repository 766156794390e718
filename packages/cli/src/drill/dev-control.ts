/** The client of the control socket of `ferrite dev`. A drill can therefore reach only a development cluster. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { createInterface, type Interface } from "node:readline";
import { isThere } from "@ferrite/node/text-files";
import {
  controlPath,
  type ControlAnswer,
  type ControlRequest,
  type DescribedNode,
  type DrillAct,
} from "../dev/control-messages.ts";
import { runningNodes } from "../dev/local-cluster.ts";
import { CliError } from "../errors.ts";
import { shortPath } from "../terminal/paths.ts";
import type { World } from "../world.ts";

const WHY =
  "A drill kills processes and deletes data, so it only works on a cluster run by `ferrite " +
  "dev`.";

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
  close(): void {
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
