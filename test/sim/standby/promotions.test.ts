import { expect, it } from "vitest";
import { scaled } from "../../depth.ts";
import { simulatePromotions } from "./promotion-run.ts";

it("at most one promotion succeeds, and all other nodes join it or stop", async () => {
  for (let seed = 1; seed <= scaled(100); seed++) {
    expect(await simulatePromotions(seed), `seed ${seed}`).toEqual([]);
  }
}, 120_000);
