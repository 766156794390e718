/** All scripted scenarios, by name. */
import { commitScenarios } from "./commits.ts";
import { configurationScenarios } from "./configurations.ts";
import { connectionReadScenarios } from "./connection-reads.ts";
import { crashLoopScenarios } from "./crash-loops.ts";
import { electionScenarios } from "./elections.ts";
import { entryBufferScenarios } from "./entry-buffers.ts";
import { followerLeaseScenarios } from "./follower-leases.ts";
import { memberScenarios } from "./members.ts";
import { messageScenarios } from "./messages.ts";
import { leadershipScenarios } from "./leadership.ts";
import { olderCopyScenarios } from "./older-copies.ts";
import { readScenarios } from "./reads.ts";
import type { Scenario } from "./scenario.ts";
import { corruptValueScenarios } from "./corrupt-values.ts";
import { segmentScenarios } from "./segments.ts";
import { snapshotScenarios } from "./snapshots.ts";
import { stateScenarios } from "./states.ts";
import { tailScenarios } from "./tails.ts";
import { waiterScenarios } from "./waiters.ts";
import { writeScenarios } from "./writes.ts";

const ALL: readonly Scenario[] = [
  ...commitScenarios,
  ...configurationScenarios,
  ...connectionReadScenarios,
  ...crashLoopScenarios,
  ...electionScenarios,
  ...entryBufferScenarios,
  ...followerLeaseScenarios,
  ...memberScenarios,
  ...messageScenarios,
  ...leadershipScenarios,
  ...olderCopyScenarios,
  ...readScenarios,
  ...segmentScenarios,
  ...corruptValueScenarios,
  ...snapshotScenarios,
  ...stateScenarios,
  ...tailScenarios,
  ...waiterScenarios,
  ...writeScenarios,
];

export const SCENARIOS: ReadonlyMap<string, Scenario> = new Map(
  ALL.map((scenario) => [scenario.name, scenario]),
);
