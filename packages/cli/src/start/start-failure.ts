/** Describes why a node did not start, and what to do about it. */
import { SETTINGS, type NodeConfig, type FlagValue } from "@ferrite/node/config";
import { pathProblem } from "../terminal/paths.ts";
import type { ListenObstacle } from "@ferrite/node";
import { typedCommand } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";

/** The configuration file and flags from the command line. */
export interface GivenStart {
  readonly file: string | null;
  readonly flags: readonly FlagValue[];
}

/** Returns null if other ports would not help. */
export function lineWithFreePorts(error: unknown, given: GivenStart, world: World): string | null {
  const obstacles = obstaclesOf(error);
  if (obstacles.length === 0 || obstacles.some(({ freePort }) => freePort === null)) return null;
  const moved = new Set(obstacles.map(({ setting }) => setting));
  const kept = given.flags.filter(({ name }) => !moved.has(name));
  const words = [
    "start",
    ...(given.file === null ? [] : [given.file]),
    ...kept.flatMap(({ name, value }) => [`--${name}`, isSecret(name) ? "..." : value]),
    ...obstacles.flatMap(({ setting, freePort }) => [`--${setting}`, String(freePort)]),
  ];
  return typedCommand(world, words);
}

/** The reasons why a node could not listen, or none for another error. */
export function obstaclesOf(error: unknown): readonly ListenObstacle[] {
  const { code, obstacles = [] } = error as {
    readonly code?: unknown;
    readonly obstacles?: readonly ListenObstacle[];
  };
  return code === "CANNOT_LISTEN" ? obstacles : [];
}

/** An unknown setting counts as secret. */
export function isSecret(settingName: string): boolean {
  const setting = Object.values(SETTINGS).find(({ name }) => name === settingName);
  return setting === undefined || setting.secret === true;
}

interface SystemError extends Error {
  readonly code?: string;
  readonly address?: string;
  readonly port?: number;
}

export function describeStartFailure(error: unknown, config: NodeConfig): string {
  if (!(error instanceof Error)) return String(error);
  const obstacles = obstaclesOf(error);
  if (obstacles.length > 0) return obstacles.map(({ text }) => text).join("\n");
  const ofPath = pathProblem(error);
  if (ofPath !== null) return `${ofPath}; set another dir`;
  const { code, address, port } = error as SystemError;
  const where = address === undefined ? `port ${port}` : `${address}:${port}`;
  switch (code) {
    case "EADDRINUSE":
      return (
        `${where} is already in use; stop the process that listens there or set another ` +
        portSetting(config, port)
      );
    case "EADDRNOTAVAIL":
      return `this machine has no address ${address}; check bind, tls-bind, peer-bind and http-bind`;
    case "EACCES":
    case "EPERM":
      return `this user may not listen on ${where}; set a port above 1023`;
    case "ENOSPC":
      return `there is no space left on the disk of ${config.dataDir}`;
    default:
      return error.message;
  }
}

function portSetting(config: NodeConfig, port: number | undefined): string {
  const settings = {
    "http-port": config.httpPort,
    "answers-port": config.answersPort,
    "tls-port": config.tlsPort,
    "sentinel-port": config.sentinelPort,
    "sentinel-tls-port": config.sentinelTlsPort,
    "cluster-client-port": config.clusterClientPort,
    "cluster-client-tls-port": config.clusterClientTlsPort,
    "peer-port": config.peerPort,
  };
  return Object.entries(settings).find(([, value]) => value === port)?.[0] ?? "port";
}
