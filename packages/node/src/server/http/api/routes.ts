/** The list of all routes, from which the server, the OpenAPI document and the tests work. */
import {
  deleteCacheEntryRoute,
  insertCacheEntryRoute,
  invalidateRoute,
  queryRoute,
} from "./semantic-cache.ts";
import { entryStatsRoute, cacheStatsRoute } from "./semantic-cache-stats.ts";
import { auditRoute } from "./audit.ts";
import { clusterStatusRoute } from "./cluster-status.ts";
import { clientsRoute } from "./clients.ts";
import {
  editRoute,
  inspectRoute,
  commandRoute,
  loginRoute,
  logoutRoute,
  sessionRoute,
} from "./console.ts";
import {
  drainRoute,
  compactRoute,
  snapshotRoute,
  reloadCertificatesRoute,
  transferLeadershipRoute,
} from "./admin.ts";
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
  snapshotRoute,
  compactRoute,
  transferLeadershipRoute,
  drainRoute,
  reloadCertificatesRoute,
  logLevelRoute,
  setLogLevelRoute,
  queryRoute,
  insertCacheEntryRoute,
  deleteCacheEntryRoute,
  invalidateRoute,
  entryStatsRoute,
  thresholdReportRoute,
  cacheStatsRoute,
  loginRoute,
  sessionRoute,
  commandRoute,
  inspectRoute,
  editRoute,
  logoutRoute,
];

export const ROUTES: readonly HttpRoute[] = [...API_ROUTES, openApiRoute(API_ROUTES)];
