/** Chances by products alone, which are the same on every processor. */

export function power(base: number, exponent: number): number {
  let result = 1;
  let square = base;
  for (let left = exponent; left > 0; left = Math.floor(left / 2)) {
    if (left % 2 === 1) result *= square;
    square *= square;
  }
  return result;
}

/** How many of `tries` fail before the first one succeeds, each with `chance`: for one number that was `drawn` from [0, 1). */
export function failuresBefore(chance: number, tries: number, drawn: number): number {
  const least = 1 - drawn;
  const fails = 1 - chance;
  if (power(fails, tries) >= least) return tries;
  let failures = 0;
  // The chance that so many fail in a row.
  let inRow = 1;
  while (failures < tries && inRow * fails >= least) {
    let more = 1;
    let factor = fails;
    for (; more < tries && inRow * factor * factor >= least; more *= 2) factor *= factor;
    inRow *= factor;
    failures += more;
  }
  return Math.min(failures, tries);
}
