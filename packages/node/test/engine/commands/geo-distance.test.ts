import * as fc from "fast-check";
import { expect, test } from "vitest";
import { LATITUDE_MAX } from "../../../src/engine/commands/geo/cells.ts";
import { distanceMeters, distanceMetersMin } from "../../../src/engine/commands/geo/distance.ts";

const degrees = (most: number): fc.Arbitrary<number> =>
  fc.integer({ min: -1e6, max: 1e6 }).map((part) => (part / 1e6) * most);
const position = fc.record({ longitude: degrees(180), latitude: degrees(LATITUDE_MAX) });

test("The lower bound of a geo distance never exceeds the exact distance", async () => {
  await fc.assert(
    fc.property(position, position, (from, to) => {
      expect(distanceMetersMin(from, to)).toBeLessThan(distanceMeters(from, to) + 1e-3);
    }),
    { numRuns: 2000 },
  );
});

test("The lower bound of a short geo distance is within one percent of the exact distance", async () => {
  await fc.assert(
    fc.property(position, degrees(1), degrees(1), (from, east, north) => {
      const to = { longitude: from.longitude + east, latitude: from.latitude + north };
      const meters = distanceMeters(from, to);
      expect(distanceMetersMin(from, to)).toBeGreaterThan(meters * 0.99 - 1e-3);
      expect(distanceMetersMin(from, to)).toBeLessThan(meters + 1e-3);
    }),
  );
});
