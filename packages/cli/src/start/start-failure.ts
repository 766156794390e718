/** Describes why a node did not start, and what to do about it. */
import type { NodeConfig } from "@ferrite/node/config";
import { pathProblem } from "../terminal/path-problem.ts";
import { obstaclesOf } from "./other-ports.ts";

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
    "peer-port": config.peerPort,
  };
  return Object.entries(settings).find(([, value]) => value === port)?.[0] ?? "port";
}
