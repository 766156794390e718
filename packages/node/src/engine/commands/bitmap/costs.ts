import { COPY_NS } from "../costs.ts";
import { integerAt } from "../arguments/integer.ts";
import type { Cost } from "../views/budget-view.ts";

/** A scan of a string whose optional range begins at argument `first`. */
export function bitScanCost(first: number): Cost {
  return (estimate) => {
    const { argv } = estimate;
    const unitsPerByte = argv.isWord(argv.count - 1, "BIT") ? 8 : 1;
    const length = estimate.valueBytes(1) * unitsPerByte;
    const position = (index: number, otherwise: number): number => {
      const given = index < argv.count ? integerAt(argv, index) : otherwise;
      return given < 0 ? Math.max(length + given, 0) : Math.min(given, length);
    };
    estimate.work(((position(first + 1, -1) - position(first, 0)) / unitsPerByte) * COPY_NS);
  };
}

export const bitopCost: Cost = (estimate) => {
  const { argv } = estimate;
  const buffers = argv.isWord(1, "ONE") ? 2 : 1;
  let bytes = 0;
  for (let index = 3; index < argv.count; index++) {
    const length = estimate.valueBytes(index);
    estimate.work(length * buffers * COPY_NS);
    bytes = Math.max(bytes, length);
  }
  // AND clears the part of the result that a shorter source lacks.
  estimate.work(bytes * 2 * COPY_NS + (bytes * argv.count) / 16);
  estimate.store(bytes);
  estimate.mayCopy(bytes * buffers);
  estimate.expect(2, { elements: 0, bytes });
};
