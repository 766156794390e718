/** Runs one node until it is asked to stop, stops by itself, or loses its parent process. */
import { pause, listenForStop } from "../stop-signal.ts";
import type { NodeHandle, StartErrorCode, RepairErrorCode } from "@ferrite/node";
import { changedSettings, type NodeConfig } from "@ferrite/node/config";
import { type Logger, multistream } from "pino";
import { createLogger, standardDestination } from "@ferrite/node/logging";
import { CliError } from "../errors.ts";
import { SIGNAL_EXIT_CODES, type StopSignal, type World } from "../world.ts";
import { lineWithFreePorts, describeStartFailure } from "./start-failure.ts";
import { ServiceManager } from "./service-manager.ts";
import { superviseNode, notifyIfRemoved, sendToParent } from "./supervision.ts";
import type { GivenSettings } from "./given-settings.ts";

/** The time allowed for a stop, in addition to `shutdown-delay-ms`. Committed writes are on disk even if it expires. */
export const STOP_TIMEOUT_MS = 25_000;

export interface RunOptions extends GivenSettings {
  /** The node is a child process of `ferrite dev`. */
  readonly supervised: boolean;
}

/** Resolves with the exit status. Throws CliError if the node cannot start. */
export async function runNode(options: RunOptions, world: World): Promise<number> {
  const { config } = options;
  await world.outliveOutput();
  const logger = await createNodeLogger(options, world);
  logger.info({ version: world.version, settings: changedSettings(config) }, "starting");
  for (const warning of options.warnings) logger.warn(warning);
  const manager = new ServiceManager({
    environment: options.supervised ? {} : world.environment,
    logger,
    processId: world.process.pid,
    notify: (assignments) => world.notifySystemd(assignments),
  });
  try {
    for (;;) {
      const status = await runOnce({ ...options, logger, world, manager });
      if (status !== "restart") return status;
      manager.restarting();
    }
  } finally {
    await manager.close();
  }
}

async function runOnce(serving: Serving): Promise<number | "restart"> {
  const { config, supervised, logger, world, manager } = serving;
  // SIGHUP does nothing during startup, because the node is about to read its files anyway.
  let readAgain = (): void => undefined;
  const signals = listenForStop(world.process, {
    ignoreInterrupt: supervised,
    onHangup() {
      if (world.terminalIsGone()) return false;
      readAgain();
      return true;
    },
  });
  const parentGone = supervised ? onceDisconnected(world) : new Promise<never>(() => undefined);
  try {
    const starting = start(serving);
    const early = await Promise.race([starting, signals.first, parentGone]);
    // No client is served yet, so exit at once. The log on disk tolerates a crash at any point.
    if (typeof early === "string") return early === "parentGone" ? 1 : SIGNAL_EXIT_CODES[early];
    readAgain = () => void readCertificatesAgain(early, logger);
    if (world.isTerminal && !supervised) {
      for (const line of bannerLines(early, config, world)) world.print(line);
    }
    manager.serving(early);
    return await serve(early, serving, [signals.first, parentGone]);
  } finally {
    signals[Symbol.dispose]();
  }
}

async function start(serving: Serving): Promise<NodeHandle> {
  const { config, given, supervised, logger, world, manager } = serving;
  const onProgress = (problem: string | null): void => {
    manager.starting(problem);
    if (supervised && problem !== null) sendToParent(world.process, { kind: "starting" });
  };
  try {
    return await world.startNode({ config, logger, onProgress });
  } catch (error) {
    logger.debug({ error }, "could not start");
    if (supervised) notifyIfRemoved(world.process, error);
    const line = lineWithFreePorts(error, given, world);
    const offer = line === null ? "" : `\nto start on free ports: ${line}`;
    const message = `${describeStartFailure(error, config)}${offer}`;
    throw new CliError("startFailed", message, { cause: error });
  }
}

/** Handles SIGHUP. The node itself logs whether the new files are valid. */
async function readCertificatesAgain(node: NodeHandle, logger: Logger): Promise<void> {
  logger.info("SIGHUP: reloading the certificate files");
  try {
    await node.reloadCertificates();
  } catch (error) {
    logger.error({ err: error }, "could not reload the certificate files");
  }
}

interface Serving extends RunOptions {
  readonly manager: ServiceManager;
  readonly logger: Logger;
  readonly world: World;
}

async function serve(
  node: NodeHandle,
  serving: Serving,
  ends: readonly Promise<StopSignal | "parentGone">[],
): Promise<number | "restart"> {
  const { config, logger, manager, supervised, world } = serving;
  using cleanup = new DisposableStack();
  const parentAsks = new Promise<"parentAsks">((resolve) => {
    if (supervised) cleanup.defer(superviseNode(node, world.process, () => resolve("parentAsks")));
  });
  const ended = node.stopped.then((error) => ({ error }));
  const reason = await Promise.race([ended, parentAsks, ...ends]);
  if (typeof reason !== "string") {
    // The channel to a supervising parent ends with the node, so the parent must start a new process.
    if (!supervised && needsRestart(reason.error)) {
      logger.warn({ reason: reason.error?.message }, "restarting the node");
      return "restart";
    }
    if (supervised) notifyIfRemoved(world.process, reason.error);
    return reportEnd(reason.error, logger);
  }
  logger.info({ reason }, "stopping");
  manager.stopping();
  return await stop(node, config.shutdownDelayMs + STOP_TIMEOUT_MS, logger);
}

async function stop(node: NodeHandle, timeoutMs: number, logger: Logger): Promise<number> {
  const timeout = new AbortController();
  const late = pause(timeoutMs, timeout.signal).then(() => false);
  const isClosed = await Promise.race([node.stop().then(() => true), late]);
  timeout.abort();
  const error = isClosed ? await node.stopped : null;
  if (isClosed && error === null) {
    logger.info("stopped");
    return 0;
  }
  logger.error({ timeoutMs, ...(error && { err: error }) }, "the node did not stop in time");
  return 1;
}

/** The next start finishes a promotion, or gives the node a new ID. */
function needsRestart(error: Error | null): boolean {
  const codes: unknown[] = ["PROMOTED", "OLDER_COPY"] satisfies (
    | StartErrorCode
    | RepairErrorCode
  )[];
  return error !== null && "code" in error && codes.includes(error.code);
}

function reportEnd(error: Error | null, logger: Logger): number {
  if (error === null) return 0;
  logger.fatal({ err: error }, "the node stopped because of an error");
  return 1;
}

function onceDisconnected(world: World): Promise<"parentGone"> {
  return new Promise((resolve) => world.process.on("disconnect", () => resolve("parentGone")));
}

/** The summary that is printed when a node starts on a terminal. */
function bannerLines(node: NodeHandle, config: NodeConfig, world: World): string[] {
  const { style } = world;
  const rows: (readonly [string, string])[] = [
    ["clients", clientsText(node, world)],
    ["tls", tlsText(node, config)],
    ["peers", node.addresses.peer ?? "none (single-node cluster)"],
    ["http", node.addresses.http === null ? "off" : `http://${node.addresses.http}/readyz?verbose`],
    ["data", config.dataDir],
  ];
  return [
    `${style.bold(`Ferrite ${world.version}`)}, node ${config.nodeName}`,
    ...rows.map(([name, text]) => `  ${name.padEnd(8)} ${text}`),
    "",
  ];
}

/** The plaintext addresses, with a `redis-cli` command. */
function clientsText({ addresses }: NodeHandle, { style }: World): string {
  const [first] = addresses.resp;
  if (first === undefined) return "no plaintext port";
  const port = first.slice(first.lastIndexOf(":") + 1);
  return `${addresses.resp.join(", ")}   ${style.dim(`redis-cli -p ${port}`)}`;
}

/** The TLS addresses, and whether clients need a certificate. */
function tlsText(node: NodeHandle, config: NodeConfig): string {
  const { tls } = node.addresses;
  if (tls.length === 0) return "off";
  const asks = config.tlsCaCertFile !== null || config.tlsCaCertDirectory !== null;
  const asked: Readonly<Record<NodeConfig["tlsAuthClients"], string>> = {
    yes: "client certificate required",
    optional: "client certificate optional",
    no: "client certificate not required",
  };
  return `${tls.join(", ")}   ${asked[asks ? config.tlsAuthClients : "no"]}`;
}

/** Logs to standard output in the configured format, and also sends warnings to the parent. */
async function createNodeLogger({ config, supervised }: RunOptions, world: World): Promise<Logger> {
  const { nodeName, logLevel: level } = config;
  const hasColor = world.style.bold("x") !== "x";
  const format = config.logFormat === "pretty" ? await prettyFormat(hasColor) : undefined;
  const output = standardDestination(nodeName, format);
  if (!supervised) return createLogger({ level, nodeName, destination: output });
  const toParent = {
    write: (line: string): void => sendToParent(world.process, { kind: "warning", line }),
  };
  const destination = multistream([
    { level: "trace", stream: output },
    { level: "warn", stream: toParent },
  ]);
  return createLogger({ level, nodeName, destination });
}

/** Loaded on demand, because a node that logs JSON would only keep it in memory. */
async function prettyFormat(colorize: boolean): Promise<(line: string) => string> {
  const { default: pretty } = await import("pino-pretty");
  return pretty.prettyFactory({
    colorize,
    translateTime: "SYS:HH:MM:ss.l",
    ignore: "pid,hostname,node",
    singleLine: true,
  });
}
