/** Runs one node until it is asked to stop, ends by itself, or loses its parent. */
import type { NodeHandle } from "@ferrite/node";
import { changedSettings, type NodeConfig } from "@ferrite/node/config";
import type { Logger } from "pino";
import { CliError } from "../errors.ts";
import { SIGNAL_EXIT_CODES, type StopSignal, type World } from "../world.ts";
import { bannerLines } from "./banner.ts";
import { createNodeLogger } from "./node-logger.ts";
import { lineWithFreePorts, type GivenStart } from "./other-ports.ts";
import { ServiceManager } from "./service-manager.ts";
import { describeStartFailure } from "./start-failure.ts";
import { listenForStop } from "./stop-signals.ts";
import { superviseNode, tellIfRemoved, tellParent } from "./supervision.ts";

/** A stop that takes longer, after shutdown-delay-ms, is given up; what was agreed is on disk all the same. */
export const STOP_TIMEOUT_MS = 25_000;

export interface RunOptions {
  readonly config: NodeConfig;
  readonly warnings: readonly string[];
  /** Started by `ferrite dev`, linked to it. */
  readonly supervised: boolean;
  readonly given: GivenStart;
}

/** Resolves with the exit status. Throws CliError when the node can not be started. */
export async function runNode(options: RunOptions, world: World): Promise<number> {
  const { config, supervised } = options;
  await world.outliveOutput();
  const logger = await createNodeLogger(config, {
    color: world.style.bold("x") !== "x",
    parent: supervised ? world.process : null,
  });
  logger.info({ version: world.version, settings: changedSettings(config) }, "starting");
  for (const warning of options.warnings) logger.warn(warning);

  // A node that is still starting is about to read its files.
  let readAgain = (): void => undefined;
  const signals = listenForStop(world.process, {
    ignoreInterrupt: supervised,
    onHangup() {
      if (world.terminalIsGone()) return false;
      readAgain();
      return true;
    },
  });
  const manager = new ServiceManager({
    environment: supervised ? {} : world.environment,
    logger,
    processId: world.process.pid,
    notify: (assignments) => world.notifySystemd(assignments),
  });
  const parentGone = supervised ? onceDisconnected(world) : new Promise<never>(() => undefined);
  try {
    const starting = start(options, { logger, world, manager });
    const early = await Promise.race([starting, signals.first, parentGone]);
    // Nothing is served yet, so there is nobody to wait for: the log on disk bears any end.
    if (typeof early === "string") return early === "parentGone" ? 1 : SIGNAL_EXIT_CODES[early];
    readAgain = () => void readCertificatesAgain(early, logger);
    if (world.isTerminal && !supervised) {
      for (const line of bannerLines(early, config, world)) world.print(line);
    }
    manager.serving(early);
    return await serve(early, {
      manager,
      config,
      logger,
      supervised,
      world,
      ends: [signals.first, parentGone],
    });
  } finally {
    signals.release();
    await manager.close();
  }
}

async function start(
  { config, given, supervised }: RunOptions,
  { logger, world, manager }: Pick<Serving, "logger" | "world" | "manager">,
): Promise<NodeHandle> {
  const onProgress = (problem: string | null): void => {
    manager.starting(problem);
    if (supervised && problem !== null) tellParent(world.process, { kind: "starting" });
  };
  try {
    return await world.startNode({ config, logger, onProgress });
  } catch (error) {
    logger.debug({ error }, "could not start");
    if (supervised) tellIfRemoved(world.process, error);
    const line = lineWithFreePorts(error, given, world);
    const offer = line === null ? "" : `\nto start on free ports: ${line}`;
    const message = `${describeStartFailure(error, config)}${offer}`;
    throw new CliError("startFailed", message, { cause: error });
  }
}

/** SIGHUP. What the files are worth is told by the node itself. */
async function readCertificatesAgain(node: NodeHandle, logger: Logger): Promise<void> {
  logger.info("SIGHUP: reloading the certificate files");
  try {
    await node.reloadCertificates();
  } catch (error) {
    logger.error({ err: error }, "could not reload the certificate files");
  }
}

interface Serving {
  readonly manager: ServiceManager;
  readonly config: NodeConfig;
  readonly logger: Logger;
  readonly supervised: boolean;
  readonly world: World;
  readonly ends: readonly Promise<StopSignal | "parentGone">[];
}

async function serve(node: NodeHandle, serving: Serving): Promise<number> {
  const { config, logger, manager, supervised, world } = serving;
  let release = (): void => undefined;
  const parentAsks = new Promise<"parentAsks">((resolve) => {
    if (supervised) release = superviseNode(node, world.process, () => resolve("parentAsks"));
  });
  try {
    const ended = node.stopped.then((error) => ({ error }));
    const reason = await Promise.race([ended, parentAsks, ...serving.ends]);
    if (typeof reason !== "string") {
      if (supervised) tellIfRemoved(world.process, reason.error);
      return reportEnd(reason.error, logger);
    }
    logger.info({ reason }, "stopping");
    manager.stopping();
    return await stop(node, config.shutdownDelayMs + STOP_TIMEOUT_MS, logger);
  } finally {
    release();
  }
}

async function stop(node: NodeHandle, timeoutMs: number, logger: Logger): Promise<number> {
  const isClosed = await within(node.stop(), timeoutMs);
  const error = isClosed ? await node.stopped : null;
  if (isClosed && error === null) {
    logger.info("stopped");
    return 0;
  }
  logger.error({ timeoutMs, ...(error && { err: error }) }, "the node did not stop in time");
  return 1;
}

function reportEnd(error: Error | null, logger: Logger): number {
  if (error === null) return 0;
  logger.fatal({ err: error }, "the node stopped because of an error");
  return 1;
}

function onceDisconnected(world: World): Promise<"parentGone"> {
  return new Promise((resolve) => world.process.on("disconnect", () => resolve("parentGone")));
}

/** True when the work is done in time. */
async function within(work: Promise<void>, timeoutMs: number): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<boolean>((resolve) => {
    timer = setTimeout(() => resolve(false), timeoutMs);
  });
  try {
    return await Promise.race([work.then(() => true), late]);
  } finally {
    clearTimeout(timer);
  }
}
