/** Runs the workload in a released build, kills it, and lets another build replay its log. */
import { cpSync, rmSync } from "node:fs";
import { Redis } from "ioredis";
import { until, type TestCluster } from "../../../e2e/harness/cluster.ts";
import { RespError, type RespClient, type RespValue } from "../../../e2e/harness/resp-client.ts";
import { JOIN_TOKEN, ShardedCluster } from "../../../e2e/harness/sharded-cluster.ts";
import { RELEASE_LEVELS, releasedProgram } from "../released-program.ts";
import { LIST_FUNCTIONS } from "./lua-programs.ts";
import { RESULTS_KEY, withoutCharges } from "./storing-script.ts";
import {
  preparationOf,
  Workload,
  type NumberedCall,
  type Release,
  type Round,
} from "./workload.ts";

export interface RunOptions {
  readonly commit: string;
  readonly seed: number;
  readonly isSharded?: boolean;
}

/** A result is undefined if a limit has stopped the script. */
export interface Difference {
  readonly call: NumberedCall;
  readonly released: string | undefined;
  readonly replayed: string | undefined;
}

export const FIRST_SEED = Number(process.env["REPLAY_SEED"] ?? 1);

const DIFFERENCES_SHOWN = 15;
const CHARACTERS_SHOWN = 600;

export class ReleasedLog implements AsyncDisposable {
  /** The calls by their number. */
  calls: readonly NumberedCall[] = [];
  /** The results that the release has stored and acknowledged, by the number of the call. */
  results: ReadonlyMap<number, string> = new Map();
  readonly #options: RunOptions;
  readonly #cluster: ShardedCluster;
  #program: string;

  static async write(options: RunOptions): Promise<ReleasedLog> {
    const log = new ReleasedLog(options);
    try {
      await log.#write();
      return log;
    } catch (error) {
      await log[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(options: RunOptions) {
    this.#options = options;
    this.#program = releasedProgram(options.commit);
    this.#cluster = new ShardedCluster({
      programOf: () => this.#program,
      settings: {
        "snapshot-log-bytes": "100gb",
        "log-segment-bytes": "8mb",
        ...(options.isSharded === true && { shards: "2", "join-token": JOIN_TOKEN }),
      },
    });
  }

  /** Starts `program` on the files that the release has left, and returns the calls whose stored result has changed. */
  async replay(program: string): Promise<Difference[]> {
    this.#program = program;
    for (const { dataDir } of this.#cluster.nodes) {
      rmSync(dataDir, { recursive: true });
      cpSync(`${dataDir}-killed`, dataDir, { recursive: true });
    }
    await this.#start();
    const results = await this.#readResults();
    await this.#kill();
    return this.calls
      .map((call, id) => ({ call, released: this.results.get(id), replayed: results.get(id) }))
      .filter(({ released, replayed }) => released !== replayed);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cluster.close();
  }

  /** The node of the first shard, which runs the workload. */
  get #node(): TestCluster {
    return this.#cluster.shards[0];
  }

  async #write(): Promise<void> {
    const { commit, seed, isSharded = false } = this.#options;
    const level = RELEASE_LEVELS[commit];
    await this.#cluster.prepareShard();
    if (isSharded) await this.#cluster.prepareShard();
    await this.#start();
    await until(`the feature level is ${level}`, async () => {
      return (await this.#node.status(0)).get("feature_level") === level;
    });
    if (isSharded) await this.#cluster.settled(2);

    const [admin, subscriber] = await Promise.all([this.#node.client(0), this.#node.client(0)]);
    await subscriber.call("SUBSCRIBE", "a");
    const release = await describeRelease(admin, level);
    for (const words of preparationOf(release)) await succeed(admin, ...words);
    const { rounds, calls } = new Workload(release, seed);
    for (const round of rounds) await runRound(admin, round);
    this.calls = calls;
    this.results = await this.#readResults();

    if ((await this.#node.status(0)).get("snapshot_index") !== 0)
      throw new Error("the release has taken a snapshot, so a restart would not replay its log");
    await this.#kill();
    for (const { dataDir } of this.#cluster.nodes)
      cpSync(dataDir, `${dataDir}-killed`, { recursive: true });
  }

  async #start(): Promise<void> {
    await Promise.all(this.#cluster.shards.map((_, id) => this.#cluster.startShard(id)));
  }

  async #kill(): Promise<void> {
    for (const shard of this.#cluster.shards) await shard.endAll();
  }

  async #readResults(): Promise<Map<number, string>> {
    const client = new Redis({ port: this.#node.nodes[0].port, protocol: 2 });
    const results = new Map<number, string>();
    try {
      for await (const found of client.hscanBufferStream(RESULTS_KEY, { count: 200 })) {
        const fields = (found as Buffer[]).map((bytes) => bytes.toString("latin1"));
        for (let at = 0; at < fields.length; at += 2)
          results.set(Number(fields[at]), fields[at + 1]);
      }
      return results;
    } finally {
      client.disconnect();
    }
  }
}

async function describeRelease(client: RespClient, level: number): Promise<Release> {
  type Info = readonly [name: string, arity: number, ...others: RespValue[]];
  const commands = ((await succeed(client, "COMMAND")) as readonly Info[])
    .flatMap((info) => [info, ...(info.at(-1) as readonly Info[])])
    .map(([name, arity]) => ({ name, arity }));
  const categories = (await succeed(client, "ACL", "CAT")) as string[];
  const luaFunctionNames = (await succeed(client, "EVAL", LIST_FUNCTIONS, "0")) as string[];
  return { level, commands, categories, luaFunctionNames };
}

async function runRound(client: RespClient, round: Round): Promise<void> {
  const send = (requests: readonly (readonly string[])[]): Promise<RespValue[]> =>
    Promise.all(
      client.pipeline(requests.map((words) => words.map((word) => Buffer.from(word, "latin1")))),
    );
  await send(round.before);
  const former = await configure(client, round.settings);
  if (round.user !== "default") await succeed(client, "AUTH", round.user, "any");
  await send(round.requests);
  if (round.user !== "default") await succeed(client, "AUTH", "default", "any");
  await configure(client, former);
  await send(round.after);
}

/** Returns the former values. */
async function configure(
  client: RespClient,
  settings: Readonly<Record<string, string>>,
): Promise<Record<string, string>> {
  const former: Record<string, string> = {};
  for (const name of Object.keys(settings))
    former[name] = ((await succeed(client, "CONFIG", "GET", name)) as string[])[1];
  const words = Object.entries(settings).flat();
  if (words.length > 0) await succeed(client, "CONFIG", "SET", ...words);
  return former;
}

async function succeed(client: RespClient, ...words: readonly string[]): Promise<RespValue> {
  const reply = await client.call(...words);
  if (reply instanceof RespError) throw new Error(`${words.slice(0, 3).join(" ")}: ${reply.text}`);
  return reply;
}

/** Describes the first difference of each command, in the order of the log. A later one may be a consequence of an earlier one. */
export function describeDifferences(differences: readonly Difference[]): string {
  if (differences.length === 0) return "";
  const byCommand = Map.groupBy(differences, ({ call, released = "", replayed = "" }) => {
    const isCharge = withoutCharges(released) === withoutCharges(replayed);
    return `${call.words[0]?.toLowerCase()} ${isCharge}`;
  });
  const shown = [...byCommand.values()].slice(0, DIFFERENCES_SHOWN);
  const heading = `The replay has changed ${differences.length} stored results. See "Changing a reply" in CONTRIBUTING.md.`;
  return [heading, ...shown.map(([first]) => describeDifference(first))].join("\n\n");
}

export function describeDifference({ call, released, replayed }: Difference): string {
  const texts = [released, replayed].map((text) => text ?? "nothing, as the script was stopped");
  let equal = 0;
  while (equal < texts[0].length && texts[0][equal] === texts[1][equal]) equal++;
  const from = Math.max(0, equal - CHARACTERS_SHOWN / 2);
  const [before, after] = texts.map((text) =>
    printable(`${from > 0 ? "..." : ""}${text.slice(from, from + CHARACTERS_SHOWN)}`),
  );
  const words = call.words.map((word) => `"${printable(word)}"`).join(" ");
  return [
    `${call.kind} ${words} (RESP${call.protocol} in ${call.circumstances})`,
    `  released: ${before}`,
    `  replayed: ${after}`,
  ].join("\n");
}

function printable(text: string): string {
  return text.replaceAll(
    /[^ -~]/g,
    (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`,
  );
}
