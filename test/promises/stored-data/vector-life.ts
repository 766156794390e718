/** Sample data for vector sets, in every storage form. */
import type { Redis } from "ioredis";

type Command = readonly [name: string, ...words: string[]];

const NUMBERS = Array.from({ length: 40 }, (_, at) => at);

/** A vector that varies with the element number. */
function vectorOf(element: number): string[] {
  return [
    "VALUES",
    "12",
    ...NUMBERS.slice(0, 12).map((at) => `${((element * 7 + at * 5) % 23) - 11}`),
  ];
}

const SETS: readonly Command[] = [
  ...NUMBERS.map((at): Command => {
    return ["VADD", "vectors", ...vectorOf(at), `element ${at}`, "SETATTR", `{"n":${at}}`];
  }),
  ...NUMBERS.slice(0, 5).flatMap((at): Command[] => [
    ["VADD", "vectors:floats", ...vectorOf(at), `element ${at}`, "NOQUANT", "M", "8"],
    ["VADD", "vectors:bits", ...vectorOf(at), `element ${at}`, "BIN"],
    ["VADD", "vectors:reduced", "REDUCE", "5", ...vectorOf(at), `element ${at}`],
  ]),
];

const CHANGES: readonly Command[] = [
  ["VADD", "vectors", ...vectorOf(41), "element 3"],
  ["VADD", "vectors", ...vectorOf(42), "behind"],
  ["VREM", "vectors", "element 5"],
  ["VSETATTR", "vectors", "element 7", "changed"],
  ["VSETATTR", "vectors", "element 8", ""],
];

export async function writeVectors(client: Redis): Promise<void> {
  for (const [name, ...words] of SETS) await client.call(name, ...words);
}

/** Changes the data after the snapshot. */
export async function changeVectors(client: Redis): Promise<void> {
  for (const [name, ...words] of CHANGES) await client.call(name, ...words);
}
