import { setImmediate as nextTurn } from "node:timers/promises";
import { queryObjects } from "node:v8";
import { expect, it } from "vitest";
import { untilStopped } from "../../src/backup/backup-schedule.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

const PAUSES = 500;
const DAY_MS = 86_400_000;

/** Counts the promises that survive a garbage collection. */
async function promisesHeld(): Promise<number> {
  await nextTurn();
  return queryObjects(Promise, { format: "count" });
}

it("the backup scheduler's pause() does not leak promises after it has resolved", async () => {
  await untilStopped(new FakeWorld(), async (pause) => {
    const before = await promisesHeld();
    for (let count = 0; count < PAUSES; count++) await pause(0);
    expect((await promisesHeld()) - before).toBeLessThan(PAUSES / 10);
  });
});

it("on SIGTERM, the backup scheduler's pending pause() and all later ones return at once and report the signal", async () => {
  const world = new FakeWorld();
  await untilStopped(world, async (pause) => {
    expect(await pause(-1)).toBe(false);
    const long = pause(DAY_MS);
    world.fakeProcess.emit("SIGTERM");
    expect([await long, await pause(DAY_MS)]).toEqual([true, true]);
  });
});
