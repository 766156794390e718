/** The list of all routes, from which the server, the OpenAPI document and the tests work. */
import * as cache from "./semantic-cache.ts";
import { entryStatsRoute, cacheStatsRoute } from "./semantic-cache-stats.ts";
import { auditRoute } from "./audit.ts";
import { clusterStatusRoute } from "./cluster-status.ts";
import { clientsRoute } from "./clients.ts";
import * as webConsole from "./console.ts";
import * as admin from "./admin.ts";
import { logLevelRoute, setLogLevelRoute } from "./log-level.ts";
import { openApiRoute } from "./openapi.ts";
import type { HttpRoute } from "./route.ts";
import { statsRoute } from "./stats.ts";
import { thresholdReportRoute } from "./threshold-report.ts";

const API_ROUTES: readonly HttpRoute[] = [
  clusterStatusRoute,
  statsRoute,
  clientsRoute,
  auditRoute,
  admin.snapshotRoute,
  admin.compactRoute,
  admin.transferLeadershipRoute,
  admin.drainRoute,
  admin.reloadCertificatesRoute,
  logLevelRoute,
  setLogLevelRoute,
  cache.queryRoute,
  cache.insertCacheEntryRoute,
  cache.deleteCacheEntryRoute,
  cache.invalidateRoute,
  entryStatsRoute,
  thresholdReportRoute,
  cacheStatsRoute,
  webConsole.loginRoute,
  webConsole.sessionRoute,
  webConsole.commandRoute,
  webConsole.inspectRoute,
  webConsole.editRoute,
  webConsole.logoutRoute,
];

export const ROUTES: readonly HttpRoute[] = [...API_ROUTES, openApiRoute(API_ROUTES)];
