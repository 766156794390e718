/** fast-check with the number of runs that fits a unit test. */
import * as fc from "fast-check";

export { fc };

export function test<Ts>(property: fc.Property<Ts>): Promise<void> {
  return fc.assert(property, { numRuns: 500 });
}
