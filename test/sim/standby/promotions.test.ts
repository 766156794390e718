import { expect, it } from "vitest";
import { scaled } from "../../depth.ts";
import { simulatePromotions } from "./promotion-run.ts";

it("at most one promotion of a standby succeeds, and all other nodes join the promoted cluster or stop", async () => {
  for (let seed = 1; seed <= scaled(100); seed++) {
    expect(await simulatePromotions(seed), `seed ${seed}`).toEqual([]);
  }
}, 120_000);
