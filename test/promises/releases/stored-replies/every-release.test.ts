/** Longer runs of the comparison in `latest-release.test.ts`, for every release that has scripts. REPLAY_SEED=n tries other calls. */
import { expect, it } from "vitest";
import { LEVEL_0_1, LEVEL_0_3 } from "../../../../packages/node/src/engine/feature-level.ts";
import { FERRITE } from "../../../e2e/harness/cluster.ts";
import { RELEASE_LEVELS } from "../released-program.ts";
import { describeDifferences, FIRST_SEED, ReleasedLog, type RunOptions } from "./released-log.ts";

async function compare(options: RunOptions): Promise<void> {
  await using log = await ReleasedLog.write(options);
  // Limits stop a few scripts, which then store nothing.
  expect(log.results.size).toBeGreaterThan(0.9 * log.calls.length);
  expect(describeDifferences(await log.replay(FERRITE))).toBe("");
}

function releasesFrom(level: number): string[] {
  return Object.keys(RELEASE_LEVELS).filter((commit) => RELEASE_LEVELS[commit] >= level);
}

it.for(releasesFrom(LEVEL_0_1))("replaying a log of %s changes no stored result", (commit) =>
  compare({ commit, seed: FIRST_SEED + 1, size: RELEASE_LEVELS[commit] >= LEVEL_0_3 ? 5 : 2 }),
);

it.for(releasesFrom(LEVEL_0_3))(
  "replaying a shard's log of %s changes no stored result",
  (commit) => compare({ commit, seed: FIRST_SEED + 2, size: 1, isSharded: true }),
);
