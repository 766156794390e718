/** More runs of the comparison in `latest-release.test.ts`, for every release that has scripts. REPLAY_SEED=n tries other calls. */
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

/** Several short logs replay within the start timeout on a slow machine, where one long log does not. */
const RUNS = releasesFrom(LEVEL_0_1).flatMap((commit) =>
  Array.from({ length: RELEASE_LEVELS[commit] >= LEVEL_0_3 ? 5 : 2 }, (_, index) => ({
    commit,
    seed: FIRST_SEED + 1 + index,
  })),
);

it.for(RUNS)("replaying a log of $commit with seed $seed changes no stored result", (run) =>
  compare(run),
);

it.for(releasesFrom(LEVEL_0_3))(
  "replaying a shard's log of %s changes no stored result",
  (commit) => compare({ commit, seed: FIRST_SEED, isSharded: true }),
);
