/** The list of all routes, from which the server, the OpenAPI document and the tests work. */
import {
  deleteAnswerRoute,
  entryStatsRoute,
  insertAnswerRoute,
  invalidateRoute,
  queryRoute,
} from "./answers.ts";
import { answersStatsRoute } from "./answers-stats.ts";
import { auditRoute } from "./audit.ts";
import { clusterStatusRoute } from "./cluster-status.ts";
import { clientsRoute } from "./clients.ts";
import { commandRoute, loginRoute, logoutRoute, sessionRoute } from "./console.ts";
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

const ASKED_AND_STEERED: readonly HttpRoute[] = [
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
  insertAnswerRoute,
  deleteAnswerRoute,
  invalidateRoute,
  entryStatsRoute,
  thresholdReportRoute,
  answersStatsRoute,
  loginRoute,
  sessionRoute,
  commandRoute,
  logoutRoute,
];

export const ROUTES: readonly HttpRoute[] = [...ASKED_AND_STEERED, openApiRoute(ASKED_AND_STEERED)];
