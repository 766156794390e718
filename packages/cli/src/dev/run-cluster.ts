/** Runs a development cluster, from the initial checks until its last process exits. */
import {
  fieldOfName,
  parseConfig,
  type NodeConfig,
  plainVariable,
  type FlagValue,
} from "@ferrite/node/config";
import { CliError } from "../errors.ts";
import { listenForStop, type StopSignals } from "../stop-signal.ts";
import { shortPath } from "../terminal/paths.ts";
import { typedCommand } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import { announcementLines } from "./announcement.ts";
import type { ChildNode, ChildNodeEvents, Launch } from "./child-node.ts";
import { DevCluster, type Leadership } from "./cluster.ts";
import { controlPath } from "./control-messages.ts";
import { ControlSocket, DrillHandler } from "./control-socket.ts";
import { prepareDataDirectory } from "./data-directory.ts";
import { lastLogLines, shortLogLine } from "./log-lines.ts";
import {
  configText,
  planCluster,
  type DevOptions,
  type PlannedNode,
  FURTHER_PORTS,
} from "./plan.ts";
import { requireFreeFolderAndPorts } from "./conflict-check.ts";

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
    throw new CliError("badArgument", `${chosen.name} cannot be set here: use --shards`);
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
    signals.release();
    await reporter.flush();
  }
}

interface Running {
  readonly reporter: Reporter;
  readonly signals: StopSignals;
  readonly world: World;
  readonly dataDirectory: string;
  readonly httpTls: boolean;
}

async function run(cluster: DevCluster, running: Running): Promise<number> {
  const { reporter, signals, world } = running;
  const stopAsked = new AbortController();
  void signals.first.then(() => stopAsked.abort());
  const leaderships = await untilReadyUnlessStopped(cluster, world, stopAsked.signal);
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
