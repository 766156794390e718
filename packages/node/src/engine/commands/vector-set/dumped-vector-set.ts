/**
 * Serializes a vector set (`engine/rdb/vector-set-reader.ts` shows the format). Without a graph, only Ferrite can
 * restore it. With a graph, as Redis requires, each element has these numbers:
 *
 *   ID | top layer | for each layer: link count, link capacity, neighbour IDs | norm and range, as two floats
 */
import type { VectorSets } from "@ferrite/storage";
import { MODULE_VALUE } from "../../rdb/module-value.ts";
import type { ValueOutput } from "../../rdb/value-output.ts";
import {
  END_MARK,
  FLAG_ATTRIBUTES,
  FLAG_REDUCED,
  NUMBER_MARK,
  OWN_VERSION,
  STRING_MARK,
  VECTOR_SET_MODULE,
} from "../../rdb/vector-set-reader.ts";
import type { LayeredGraph } from "../../vectors/layered-graph.ts";
import { topLayerOf, type LayeredLinks } from "../../vectors/layered-links.ts";
import { projectionRow } from "./projection.ts";

const FLOATS = Buffer.alloc(8);

const FLOAT_BYTES = 4;

/** The set must be open. `graph` identifies its elements by rank. */
export function writeVectorSet(
  sets: VectorSets,
  output: ValueOutput,
  graph: LayeredGraph | null = null,
): void {
  const number = (value: number | bigint): void => {
    output.length(NUMBER_MARK);
    output.length(value);
  };
  const string = (start: number, end: number): void => {
    output.length(STRING_MARK);
    output.string(sets.buffer, start, end);
  };
  const isReduced = sets.inputDimensions > 0;
  output.byte(MODULE_VALUE);
  output.length(graph === null ? VECTOR_SET_MODULE | OWN_VERSION : VECTOR_SET_MODULE);
  number(sets.dimensions);
  number(sets.count);
  number(sets.quantization | (sets.links << 8));
  number(FLAG_ATTRIBUTES | (isReduced ? FLAG_REDUCED : 0));
  if (isReduced) number(sets.inputDimensions);
  if (isReduced && graph !== null) writeMatrix(sets, output);
  sets.begin();
  for (let rank = 0; sets.next(); rank++) {
    string(sets.nameStart, sets.nameEnd);
    string(sets.attributeStart, sets.attributeEnd);
    string(sets.vectorStart, sets.vectorEnd);
    const numbers = graph === null ? [] : numbersOf(graph.links, rank);
    number(numbers.length + 1);
    for (const one of numbers) number(one);
    FLOATS.writeFloatLE(sets.norm, 0);
    FLOATS.writeFloatLE(sets.range, 4);
    number(FLOATS.readBigUInt64LE());
  }
  output.length(END_MARK);
}

/** Redis needs the projection matrix to reduce vectors that are added later. */
function writeMatrix({ dimensions, inputDimensions }: VectorSets, output: ValueOutput): void {
  output.length(STRING_MARK);
  output.length(dimensions * inputDimensions * FLOAT_BYTES);
  for (let row = 0; row < dimensions; row++) output.raw(projectionRow(row, inputDimensions));
}

/** IDs start at 1. */
function numbersOf(links: LayeredLinks, rank: number): readonly number[] {
  const top = topLayerOf(rank);
  const numbers = [rank + 1, top];
  for (let layer = 0; layer <= top; layer++) {
    const start = links.start(rank, layer);
    const count = links.count(rank, layer);
    numbers.push(count, links.capacity);
    for (let at = start; at < start + count; at++) numbers.push(links.ends[at] + 1);
  }
  return numbers;
}
