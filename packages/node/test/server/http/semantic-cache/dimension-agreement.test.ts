/** Tests that all entries of a namespace have the same dimension, even while the index lags behind. */
import { expect, it } from "vitest";
import { DimensionAgreement } from "../../../../src/server/http/semantic-cache/dimension-agreement.ts";
import { IndexedCache } from "../../../search/semantic-cache/indexed-cache.ts";
import { countedLoop } from "../../../platform/os/counted-loops.ts";

const place = { model: "m", scope: "begun", conversation: "" };
const elsewhere = { ...place, scope: "other" };

for (let others = 0; others < 6; others++) {
  it(`an insert with a different dimension is refused even if the namespace's first entry still waits to be indexed behind ${others} other entries`, async () => {
    // These limits make the index handle only one key per time slice, so that it lags behind the writes.
    const cache = new IndexedCache({ limits: { sliceMs: 1 }, loop: countedLoop(1) });
    const agreement = new DimensionAgreement(cache.index, { keyChanges: () => 0 });
    await cache.index.ready();
    for (let at = 0; at < others; at++) cache.write(elsewhere, `other-${at}`, [1, 0]);
    const begun = cache.write(place, "first", [1, 0]);
    const asked: (boolean | undefined)[] = [];
    const insert = async (dimensions: number): Promise<string | undefined> => {
      const problem = await agreement.insert(place, dimensions, async (condition) => {
        asked.push(condition?.wasThere && condition.keys.join() === begun);
        return true;
      });
      return problem?.message;
    };
    expect(await insert(3)).toBe("dimension mismatch: expected 2, got 3");
    expect(asked).toEqual([]);
    expect(await insert(2)).toBeUndefined();
    expect(asked).toEqual([true]);
    await cache.index.close();
  });
}
