/** `ferrite dev`: runs a whole cluster on this machine, from the initial checks until its last process exits. */
import { announcementLines, lastLogLines, shortLogLine, type Context } from "./output.ts";
import { resolve } from "node:path";
import {
  fieldOfName,
  parseConfig,
  plainVariable,
  type FlagValue,
  type NodeConfig,
} from "@ferrite/node/config";
import { Command, InvalidArgumentError, Option } from "commander";
import { wholeNumber } from "../connection/connection-options.ts";
import { collectSet } from "../start/given-settings.ts";
import type { World, Finish } from "../world.ts";
import {
  BASE_PORT_DEFAULT,
  DATA_DIRECTORY_DEFAULT,
  LOCAL_NODES_MAX,
  NODE_COUNTS,
  NODES_DEFAULT,
  configText,
  planCluster,
  FURTHER_PORTS,
  type DevOptions,
  type PlannedNode,
} from "./plan.ts";
import { listenForStop, type StopSignals } from "../stop-signal.ts";
import { shortPath } from "../terminal/paths.ts";
import { typedCommand } from "../terminal/typed-command.ts";
import {
  DevCluster,
  type ChildNode,
  type ChildNodeEvents,
  type Launch,
  type Leadership,
} from "./cluster.ts";
import { controlPath, ControlSocket, DrillHandler } from "./control-socket.ts";
import { prepareDataDirectory, requireFreeFolderAndPorts } from "./prepare.ts";
import { badArgument } from "../errors.ts";

/** The polling interval for reporting leader changes. */
const WATCH_INTERVAL_MS = 1000;
const LAST_LINES = 5;
const SHARD_FIELDS: ReadonlySet<string | undefined> = new Set([
  "shards",
  "shardId",
  "firstShard",
  "firstShardFile",
]);

/** Resolves with the exit status when all nodes have ended. Throws CliError when the cluster does not come up. */
export async function runCluster(given: DevOptions, world: World): Promise<number> {
  const chosen = given.settings.find(({ name }) => SHARD_FIELDS.has(fieldOfName(name)));
  if (chosen !== undefined) {
    throw badArgument(`${chosen.name} cannot be set here: use --shards`);
  }
  const { environment, ports, ignored } = nodeEnvironment(world.environment, given.settings);
  if (ignored.length > 0) {
    world.complain(
      `ferrite: ignoring ${ignored.join(", ")}. Only settings that all nodes can share are passed on, and --set overrides them.`,
    );
  }
  const options = { ...given, settings: [...ports, ...given.settings] };
  const launch = { self: world.self, workingDirectory: world.workingDirectory, environment };
  const plan = planCluster(options);
  const { httpTls } = checkedSettings(options, plan, launch);
  await requireFreeFolderAndPorts(options, plan, world);
  await prepareDataDirectory(options, plan);

  await world.outliveOutput();
  const reporter = new Reporter(world);
  const cluster = new DevCluster(plan, launch, reporter);
  const signals = listenForStop(world.process, {
    ignoreInterrupt: false,
    beforeExit: () => cluster.kill(),
  });
  try {
    const { dataDirectory } = options;
    return await run(cluster, { reporter, signals, world, dataDirectory, httpTls });
  } catch (error) {
    reporter.stopping = true;
    await reporter.reportUnready(cluster.running);
    await cluster.stop();
    throw error;
  } finally {
    signals[Symbol.dispose]();
    await reporter.flush();
  }
}

interface Running extends Context {
  readonly reporter: Reporter;
  readonly signals: StopSignals;
}

async function run(cluster: DevCluster, running: Running): Promise<number> {
  const { reporter, signals, world } = running;

  const leaderships = await untilReadyUnlessStopped(cluster, world, signals.stop);
  if (leaderships !== null) {
    const control = await openControl(cluster, running);
    for (const line of announcementLines(cluster.nodes, leaderships, running)) world.print(line);
    reporter.quiet = false;
    const watch = watchLeaders(cluster, leaderships, world);
    const allGone = cluster.allGone.then(() => "allGone" as const);
    const end = await Promise.race([signals.first, allGone]);
    clearInterval(watch);
    control?.close();
    if (end === "allGone") {
      world.complain("All nodes have exited.");
      return 1;
    }
  }
  reporter.stopping = true;
  world.print("");
  world.print(
    `Stopping ${cluster.running.length === 1 ? "the node" : "all nodes, the leader last"} ...`,
  );
  await cluster.stop();
  world.print("Stopped.");
  return 0;
}

/** Returns null if the socket cannot be opened. The cluster then runs without drills. */
async function openControl(
  cluster: DevCluster,
  { world, dataDirectory }: Running,
): Promise<ControlSocket | null> {
  const path = controlPath(world, dataDirectory);
  try {
    return await ControlSocket.open(path, new DrillHandler(cluster, (line) => world.print(line)));
  } catch (error) {
    world.complain(`Drills are unavailable: cannot listen on ${path}: ${(error as Error).message}`);
    return null;
  }
}

async function untilReadyUnlessStopped(
  cluster: DevCluster,
  world: World,
  signal: AbortSignal,
): Promise<readonly Leadership[] | null> {
  try {
    const leaderships = await cluster.untilLeadersKnown(signal);
    if (leaderships.length === 1) return leaderships;
    world.print(`Dividing the slots among ${leaderships.length} shards ...`);
    const { failure } = await cluster.untilBalanced(signal);
    if (failure !== null) {
      const again = typedCommand(world, ["shard", "rebalance"]);
      world.complain(`Not all slots have moved: ${failure}. To try again: ${again}`);
    }
    return await cluster.untilLeadersKnown(signal);
  } catch (error) {
    // After a stop signal, the reason why the cluster had no leader yet is irrelevant.
    if (signal.aborted) return null;
    throw error;
  }
}

/**
 * Validates the settings once, before any process starts. The generated file is included, because some settings depend
 * on it, such as TLS.
 */
function checkedSettings(
  options: DevOptions,
  nodes: readonly PlannedNode[],
  { environment, workingDirectory }: Launch,
): NodeConfig {
  const [first] = nodes;
  const certificates = { certFile: "node.crt", keyFile: "node.key", caFile: "ca.crt" };
  const content = configText(first, { nodes, certificates, settings: [] });
  return parseConfig(
    { file: { path: first.configFile, content }, environment, flags: options.settings },
    { hostname: first.name, workingDirectory, isTerminal: false },
  ).config;
}

function watchLeaders(
  cluster: DevCluster,
  first: readonly Leadership[],
  world: World,
): NodeJS.Timeout {
  const current = first.map(({ leader }) => leader);
  const look = async (): Promise<void> => {
    for (const [id, leadership] of (await cluster.leaderships()).entries()) {
      if (leadership === null || leadership.leader === current[id]) continue;
      const { leader, term } = leadership;
      current[id] = leader;
      const of = current.length === 1 ? "" : ` of shard ${id}`;
      world.print(`${world.style.bold(leader.plan.name)} is now the leader${of} (term ${term})`);
    }
  };
  return setInterval(() => void look(), WATCH_INTERVAL_MS);
}

/** Prints the warnings and exits of the nodes. */
class Reporter implements ChildNodeEvents {
  stopping = false;
  /** Suppresses warnings during startup, when nodes normally cannot reach each other yet. They are still in the logs. */
  quiet = true;
  readonly #world: World;
  #pending: Promise<void> = Promise.resolve();

  constructor(world: World) {
    this.#world = world;
  }

  onWarning(node: ChildNode, line: string): void {
    if (!this.stopping && !this.quiet)
      this.#world.complain(this.#prefixed(node, shortLogLine(line)));
  }

  onExit(node: ChildNode): void {
    if (this.stopping && node.ending === "exit status 0") return;
    if (node.isEndedByDrill) return;
    // Serialize the reports, so that the lines of two nodes do not interleave.
    this.#pending = this.#pending.then(() => this.#reportExit(node));
  }

  /** Resolves when everything has been printed. */
  flush(): Promise<void> {
    return this.#pending;
  }

  /** The last log lines of the running nodes usually show why the cluster did not come up. */
  async reportUnready(nodes: readonly ChildNode[]): Promise<void> {
    for (const node of nodes) await this.#showLog(node, "is running; the last lines of its log:");
  }

  async #reportExit(node: ChildNode): Promise<void> {
    const ending = `exited with ${node.ending}; the last lines of its log:`;
    await this.#showLog(node, this.#world.style.bad(ending));
    if (this.stopping || node.isRemoved) return;
    const config = shortPath(this.#world.workingDirectory, node.plan.configFile);
    const again = typedCommand(this.#world, ["start", "--config", config]);
    this.#world.complain(this.#prefixed(node, `restart it with: ${again}`));
  }

  async #showLog(node: ChildNode, title: string): Promise<void> {
    const lines = await lastLogLines(node.plan.logFile, LAST_LINES);
    for (const line of [title, ...lines.map((each) => `  ${each}`)])
      this.#world.complain(this.#prefixed(node, line));
  }

  #prefixed(node: ChildNode, text: string): string {
    return `${this.#world.style.dim(`${node.plan.name} |`)} ${text}`;
  }
}

const SETTING_VARIABLE = /^(FERRITE_|TLS_(CERT|KEY|CA)_FILE$)/i;

/** Settings that identify one node, or that `ferrite dev` chooses itself. */
const PER_NODE_SETTINGS: readonly RegExp[] = [
  /^(node-name|dir|unixsocket)$/,
  /^(shards|shard-id|first-shard(-file)?)$/,
  /(^|-)(port|announce)$/,
  /^(peers|peer-bind|peer-allowed-san|seeds.*|expected-members)$/,
  /^(peer-)?tls-(cert|key|ca-cert|crl)-(file|dir|passphrase-file)$/,
];

export interface NodeEnvironment {
  /** The environment of the nodes. Settings stay variables, so that no secret is written to a configuration file. */
  readonly environment: World["environment"];
  /** Optional ports, which are shifted for each node like those of `--set`. */
  readonly ports: readonly FlagValue[];
  /** The names of the variables that have no effect. */
  readonly ignored: readonly string[];
}

/**
 * Decides which `FERRITE_*` variables apply to every node of a development cluster.
 * `flags` are the values of `--set`, which take precedence.
 */
export function nodeEnvironment(
  given: World["environment"],
  flags: readonly FlagValue[],
): NodeEnvironment {
  const environment = { ...given };
  const ports: FlagValue[] = [];
  const ignored: string[] = [];
  const overridden = new Set(flags.map(({ name }) => fieldOfName(name)));
  for (const variable of Object.keys(given).filter((name) => SETTING_VARIABLE.test(name))) {
    const name =
      /^FERRITE_([A-Z\d_]+)$/.exec(variable)?.[1].toLowerCase().replaceAll("_", "-") ?? "";
    const field = fieldOfName(name);
    const applies = field !== undefined && !overridden.has(field);
    if (applies && !PER_NODE_SETTINGS.some((pattern) => pattern.test(name))) continue;
    delete environment[variable];
    const value = plainVariable(given, variable);
    if (value === undefined) continue;
    if (applies && FURTHER_PORTS.has(name)) ports.push({ name, value, flag: variable });
    else ignored.push(variable);
  }
  return { environment, ports, ignored: ignored.toSorted() };
}

const EXAMPLES = `
Node 1 serves Redis clients on the base port, node 2 on the base port + 100, and so on. A node's TLS port is its Redis
port + 1, and its peer port is its Redis port + 10000. HTTP is on 8080 for port 6379 and shifts with it. Certificates are
created at the first start and renewed before they expire. Clients can use certs/client-dev.crt in the data directory.

With --shards, the nodes are numbered through all shards. A later start with a higher count adds shards and moves slots
to them.

FERRITE_* variables apply to every node, and --set overrides them. Variables that identify one node (its name, directory,
main ports, peers or certificates) are ignored and listed at startup.

Examples:
  $ ferrite dev                                  three nodes on 6379, 6479 and 6579
  $ ferrite dev --nodes 1                        one node
  $ ferrite dev --shards 2                       two shards of three nodes, for cluster clients
  $ ferrite dev --base-port 7379 --data-dir two  a second cluster beside the first
  $ ferrite dev --set maxmemory=1gb              with a setting for every node
  $ ferrite dev --set cluster-client-port=7379   cluster clients on 7379, 7479 and 7579
  $ ferrite dev --set sentinel-port=26379        Sentinel on 26379, 26479 and 26579
  $ ferrite dev --set semantic-cache-port=3000   node 2 gets 3100, and so on`;

interface DevFlags extends Pick<DevOptions, "shards" | "basePort" | "tls"> {
  readonly nodes: string;
  readonly dataDir: string;
  readonly set: readonly FlagValue[];
}

export function devCommand(world: World, finish: Finish): Command {
  return new Command("dev")
    .description("start a local cluster for development")
    .addOption(
      new Option("--nodes <count>", "number of nodes in each shard")
        .choices(NODE_COUNTS.map(String))
        .default(String(NODES_DEFAULT)),
    )
    .option(
      "--shards <count>",
      "number of shards; 1 is an unsharded cluster",
      wholeNumber(LOCAL_NODES_MAX),
      1,
    )
    .option("--base-port <port>", "the Redis port of the first node", parsePort, BASE_PORT_DEFAULT)
    .option(
      "--data-dir <path>",
      "directory for data, certificates and logs",
      DATA_DIRECTORY_DEFAULT,
    )
    .option("--no-tls", "disable the TLS port for clients")
    .option("--set <name=value>", "a setting for every node (repeatable)", collectSet, [])
    .addHelpText("after", EXAMPLES)
    .action(async (flags: DevFlags) => {
      const dataDirectory = resolve(world.workingDirectory, flags.dataDir);
      const options = { ...flags, nodes: Number(flags.nodes), dataDirectory, settings: flags.set };
      finish(await runCluster(options, world));
    });
}

function parsePort(text: string): number {
  const port = Number(text);
  if (!/^\d+$/.test(text) || port < 1 || port > 65_535) {
    throw new InvalidArgumentError("It must be a port from 1 to 65535.");
  }
  return port;
}
