/**
 * Caps `maxclients`, `http-connections-max` and the open files of cold values by the open file limit. Otherwise they
 * could use up the file descriptors and block the log, and thus all writes.
 */
import { coldOpenFilesMax } from "@ferrite/storage";
import type { Logger } from "pino";
import type { NodeConfig } from "../../../config/node-config.ts";
import { HTTP_LIMITS } from "../../../server/http/limits.ts";
import { OPEN_FILES_RESERVED } from "../../../platform/os/open-files.ts";
import { StartError } from "../errors.ts";

/** `maxclients-reserved` applies separately to local and remote clients. */
const ORIGINS = 2;

/** Twice this number fits into `OPEN_FILES_RESERVED` beside the other files of a node. */
const COLD_OPEN_FILES_MIN = 16;

/** The number of clients that the limit allows, excluding reserved slots. */
function clientSlotsWithin(openFilesMax: number, { maxClientsReserved }: NodeConfig): number {
  return openFilesMax - OPEN_FILES_RESERVED - ORIGINS * maxClientsReserved;
}

/**
 * Lowers `maxClients` to fit `openFilesMax`, which is null if unknown. @throws StartError TOO_FEW_OPEN_FILES if no
 * client fits
 */
export function withinOpenFiles(
  config: NodeConfig,
  openFilesMax: number | null,
  logger: Logger,
): NodeConfig {
  if (openFilesMax === null) return config;
  const slots = clientSlotsWithin(openFilesMax, config);
  if (config.maxClients <= slots) return config;
  if (slots < 1) {
    throw new StartError(
      "TOO_FEW_OPEN_FILES",
      `This process may have ${openFilesMax} open files, and a node needs ${OPEN_FILES_RESERVED} for itself and one for each ` +
        "client. Allow it more (ulimit -n, LimitNOFILE of systemd)",
    );
  }
  logger.warn(
    { maxclients: config.maxClients, openFilesMax, clients: slots },
    `maxclients is reduced to ${slots} because of the open file limit. Raise the limit (ulimit ` +
      "-n) to allow more clients",
  );
  return { ...config, maxClients: slots };
}

/** The CONFIG SET error if the client limits exceed the open file limit, or null. */
export function clientLimitProblem(next: NodeConfig, openFilesMax: number | null): string | null {
  if (openFilesMax === null) return null;
  const slots = clientSlotsWithin(openFilesMax, next);
  if (next.maxClients <= slots) return null;
  return `The operating system is not able to handle the specified number of clients, try with ${Math.max(0, slots)}`;
}

/** The connection limit of each HTTP port. The ports share the file descriptors that `maxclients` leaves. */
export function httpConnectionLimit(config: NodeConfig, openFilesMax: number | null): number {
  if (openFilesMax === null) return config.httpConnectionsMax;
  const ports = config.answersPort === null ? 1 : 2;
  const files = Math.floor((clientSlotsWithin(openFilesMax, config) - config.maxClients) / ports);
  const slots = files - 2 * HTTP_LIMITS.spareConnectionsMax;
  return Math.min(config.httpConnectionsMax, Math.max(slots, HTTP_LIMITS.connectionsMin));
}

/** How many files of cold values stay open for background reads, and again for blocking reads. They get what the connections leave. */
export function coldOpenFilesLimit(config: NodeConfig, openFilesMax: number | null): number {
  if (openFilesMax === null) return coldOpenFilesMax;
  const ports = config.answersPort === null ? 1 : 2;
  const http = ports * (config.httpConnectionsMax + 2 * HTTP_LIMITS.spareConnectionsMax);
  const files = clientSlotsWithin(openFilesMax, config) - config.maxClients - http;
  return Math.min(coldOpenFilesMax, Math.max(Math.floor(files / 2), COLD_OPEN_FILES_MIN));
}
