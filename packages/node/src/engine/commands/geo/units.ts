import type { Argv } from "../../resp/argv.ts";

const METERS: readonly (readonly [word: string, meters: number])[] = [
  ["M", 1],
  ["KM", 1000],
  ["FT", 0.3048],
  ["MI", 1609.34],
];

export const UNKNOWN_UNIT = "ERR unsupported unit provided. please use M, KM, FT, MI";

/** Meters in the unit that argument `index` names; NaN when there is none of that name. */
export function metersIn(argv: Argv, index: number): number {
  return METERS.find(([word]) => argv.isWord(index, word))?.[1] ?? NaN;
}
