/** Loads the API one module at a time, because loading it at once would block the event loop for about 30 ms. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { createApi } from "./api/api-server.ts";

/** Modules that take a millisecond or more to load, in dependency order. */
const STEPS = [
  () => import("./api/gate.ts"),
  () => import("./api/request-problem.ts"),
  () => import("./api/semantic-cache.ts"),
  () => import("./api/stats.ts"),
  () => import("./api/semantic-cache-stats.ts"),
  () => import("./api/threshold-report.ts"),
  () => import("./api/audit.ts"),
  () => import("./api/clients.ts"),
  () => import("./api/cluster-status.ts"),
  () => import("./api/console.ts"),
  () => import("./api/log-level.ts"),
  () => import("./api/openapi.ts"),
  () => import("./api/routes.ts"),
];

export async function loadApiModules(): Promise<{ readonly createApi: typeof createApi }> {
  for (const load of STEPS) {
    await load();
    await nextTurn();
  }
  return await import("./api/api-server.ts");
}
