/** Makes a server of the source refuse writes after a cutover, until the operator undoes that. */
import { formatHostPort } from "@ferrite/node/config";
import type { Requester } from "../../connection/node-session.ts";
import { CliError } from "../../errors.ts";
import { printable } from "../../terminal/table.ts";
import { readInfo, reconnecting, runAt, type Address } from "../sessions.ts";

/** No primary has this many replicas, so it replies NOREPLICAS to every write. */
const UNREACHABLE_REPLICAS = "1000000";
/** Redis's default of `min-replicas-max-lag`. With 0, it ignores `min-replicas-to-write`. */
const LAG_SECONDS = "10";

export class WriteFence {
  /** If false, only the pause keeps the server from accepting writes. */
  isRefusing = false;
  /** Why a restart would make the server accept writes, or null. */
  problem: string | null = null;
  readonly #address: Address;
  readonly #server: Requester;
  readonly #undo: string[] = [];

  private constructor(address: Address, server: Requester) {
    this.#address = address;
    this.#server = server;
  }

  /** `server` must be paused. A server that cannot be reached or refuses a command gets a `problem`. */
  static async raise(address: Address, server: Requester): Promise<WriteFence> {
    const fence = new WriteFence(address, server);
    try {
      const facts = await reconnecting(() => readInfo(server, "server"));
      await (facts.has("ferrite_version") ? fence.#fenceFerrite() : fence.#fenceRedis());
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      fence.problem = error.message;
    }
    return fence;
  }

  /** Ends the pause of a server that refuses writes, so that its waiting clients get an error. */
  async endPause(): Promise<void> {
    try {
      if (this.isRefusing) return void (await runAt(this.#server, "CLIENT", "UNPAUSE"));
    } catch (error) {
      // If CLIENT UNPAUSE fails, the source stays paused, and the importer prints how to unpause it.
      if (!(error instanceof CliError)) throw error;
    }
    this.#undo.push("client unpause");
  }

  /** What the operator must know, after `endPause`. */
  lines(): string[] {
    const where = formatHostPort(this.#address);
    const state = this.isRefusing ? "refuses writes" : "stays paused";
    const undo = this.#undo.map((command) => redisCli(this.#address, command)).join(" && ");
    const restart = `${where} accepts writes again if it restarts (${this.problem}); shut it down`;
    return [
      `${where} ${state}; to undo that, run: ${undo}`,
      ...(this.problem === null ? [] : [restart]),
    ];
  }

  /** The setting is replicated and durable. */
  async #fenceFerrite(): Promise<void> {
    await runAt(this.#server, "CONFIG", "SET", "read-only", "yes");
    this.#undo.push("config set read-only no");
    // A shard passes the change on to the first shard, and gets it back a moment later.
    this.isRefusing = (await this.#get("read-only")) === "yes";
  }

  async #fenceRedis(): Promise<void> {
    const replicas = await this.#get("min-replicas-to-write");
    if ((await this.#get("min-replicas-max-lag")) === "0") {
      await runAt(this.#server, "CONFIG", "SET", "min-replicas-max-lag", LAG_SECONDS);
      this.#undo.push("config set min-replicas-max-lag 0");
    }
    await runAt(this.#server, "CONFIG", "SET", "min-replicas-to-write", UNREACHABLE_REPLICAS);
    // An earlier cutover may have set the same value.
    const former = replicas === UNREACHABLE_REPLICAS ? "0" : replicas;
    this.#undo.push(`config set min-replicas-to-write ${former}`);
    this.isRefusing = true;
    await runAt(this.#server, "CONFIG", "REWRITE");
    this.#undo.push("config rewrite");
  }

  /** The value goes into a command for the operator's shell, so it must be a plain word. */
  async #get(name: string): Promise<string> {
    const reply = await runAt(this.#server, "CONFIG", "GET", name);
    const value: unknown = Array.isArray(reply) ? reply[1] : null;
    if (typeof value === "string" && /^\w+$/.test(value)) return value;
    throw new CliError("refused", `${this.#server.where} does not show its ${name}`);
  }
}

/** The source names the hosts of its nodes, so an unusual one is quoted. */
function redisCli({ host, port }: Address, command: string): string {
  const word = /^[\w.:-]+$/.test(host) ? host : `'${printable(host).replaceAll("'", "'\\''")}'`;
  return `redis-cli -h ${word} -p ${port} ${command}`;
}
