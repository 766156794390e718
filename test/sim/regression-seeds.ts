/** Regression seeds from seeds.txt, each with a note on the bug that it found. */
import { readFileSync } from "node:fs";

export interface KeptSeed {
  readonly seed: number;
  readonly history: string;
}

/** @throws Error for a malformed line */
export function keptSeeds(): KeptSeed[] {
  const text = readFileSync(new URL("seeds.txt", import.meta.url), "utf8");
  return text
    .split("\n")
    .filter((line) => line.trim() !== "" && !line.startsWith("#"))
    .map((line) => {
      const match = /^(\d+)\s+(\d{4}-\d\d-\d\d\s+\S.*)$/.exec(line);
      if (match === null) throw new Error(`seeds.txt: not "seed date what": ${line}`);
      return { seed: Number(match[1]), history: match[2] };
    });
}
