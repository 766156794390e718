/**
 * Holds `maxclients` and `http-connections-max` against the open files that this process may have, as Redis does: clients that take all of them would
 * stop the log, and with it everybody's writes.
 */
import type { Logger } from "pino";
import type { NodeConfig } from "../../../config/node-config.ts";
import { HTTP_LIMITS } from "../../../server/http/limits.ts";
import { OPEN_FILES_RESERVED } from "../../../platform/os/open-files.ts";
import { StartError } from "../errors.ts";

/** Reserved places are there for clients from here and as many for those from elsewhere. */
const ORIGINS = 2;

/** How many clients there is room for besides those on reserved places. */
function placesWithin(openFilesMax: number, { maxClientsReserved }: NodeConfig): number {
  return openFilesMax - OPEN_FILES_RESERVED - ORIGINS * maxClientsReserved;
}

/**
 * The configuration with as many clients as there are open files for. `openFilesMax`: null when it is not known.
 * @throws StartError TOO_FEW_OPEN_FILES when there are none for any client
 */
export function withinOpenFiles(
  config: NodeConfig,
  openFilesMax: number | null,
  logger: Logger,
): NodeConfig {
  if (openFilesMax === null) return config;
  const places = placesWithin(openFilesMax, config);
  if (config.maxClients <= places) return config;
  if (places < 1) {
    throw new StartError(
      "TOO_FEW_OPEN_FILES",
      `This process may have ${openFilesMax} open files, and a node needs ${OPEN_FILES_RESERVED} for itself and one for each ` +
        "client. Allow it more (ulimit -n, LimitNOFILE of systemd)",
    );
  }
  logger.warn(
    { maxclients: config.maxClients, openFilesMax, clients: places },
    `maxclients is reduced to ${places} because of the open file limit. Raise the limit (ulimit ` +
      "-n) to allow more clients",
  );
  return { ...config, maxClients: places };
}

/** What CONFIG SET answers when it asks for more clients than there are open files for; null: there are enough. */
export function placesProblem(next: NodeConfig, openFilesMax: number | null): string | null {
  if (openFilesMax === null) return null;
  const places = placesWithin(openFilesMax, next);
  if (next.maxClients <= places) return null;
  return `The operating system is not able to handle the specified number of clients, try with ${Math.max(0, places)}`;
}

/** Connections that each port of HTTP keeps: it gets the open files that `maxclients` leaves. */
export function httpPlaces(config: NodeConfig, openFilesMax: number | null): number {
  if (openFilesMax === null) return config.httpConnectionsMax;
  const ports = config.answersPort === null ? 1 : 2;
  const files = Math.floor((placesWithin(openFilesMax, config) - config.maxClients) / ports);
  const places = files - 2 * HTTP_LIMITS.spareConnectionsMax;
  return Math.min(config.httpConnectionsMax, Math.max(places, HTTP_LIMITS.connectionsMin));
}
