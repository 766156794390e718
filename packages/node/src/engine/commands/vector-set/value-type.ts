import {
  vectorBytes,
  Quantization,
  type EntryRef,
  type KeyspaceApi,
  type VectorSets,
} from "@ferrite/storage";
import {
  MODULE_VALUE,
  END_MARK,
  FLAG_ATTRIBUTES,
  FLAG_REDUCED,
  NUMBER_MARK,
  OWN_VERSION,
  STRING_MARK,
  VECTOR_SET_MODULE,
} from "../../rdb/module-values.ts";
import type { ValueOutput } from "../../rdb/value-output.ts";
import type { Digest } from "../digest.ts";
import {
  BYTES_PER_ELEMENT,
  REDIS_MODULE_TYPE,
  type Exporter,
  type ValueTypeSpec,
} from "../value-type-spec.ts";
import {
  LayeredGraph,
  topLayerOf,
  type Distances,
  type LayeredLinks,
} from "../../vectors/layered-graph.ts";
import { projectionRow } from "./projection.ts";
import { StoredProducts } from "../../vectors/stored-products.ts";
import { differingBits } from "./vector-distance.ts";

// Serializes a vector set (`engine/rdb/module-values.ts` shows the format). Without a graph, only Ferrite can
// restore it. With a graph, as Redis requires, each element has these numbers:
//
//   ID | top layer | for each layer: link count, link capacity, neighbour IDs | norm and range, as two floats

const FLOATS = Buffer.alloc(8);

const FLOAT_BYTES = 4;

/** The set must be open. `graph` identifies its elements by rank. */
function writeVectorSet(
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

/** More links per element cost memory without improving recall. */
const LINKS_MAX = 64;
const ELEMENTS_AT_ONCE = 64;
const BYTE_MAX = 127;

/** Builds an HNSW graph for export. Ferrite stores none in the value, but Redis cannot load a vector set without one. */
class VectorSetLinker {
  readonly #products = new StoredProducts();

  /**
   * Links the elements of the open set in batches, and yields the number linked so far. The set must not change
   * meanwhile.
   */
  *link(sets: VectorSets): Generator<number, LayeredGraph> {
    const distances = new ElementDistances(sets, this.#products);
    const graph = new LayeredGraph(distances, Math.min(sets.links, LINKS_MAX));
    while (graph.size < distances.count) {
      graph.add();
      if (graph.size % ELEMENTS_AT_ONCE === 0) yield graph.size;
    }
    return graph;
  }
}

/** Distances between elements, which are identified by rank. */
class ElementDistances implements Distances {
  readonly count: number;
  readonly #products: StoredProducts;
  readonly #quantization: Quantization;
  readonly #vectorBytes: number;
  readonly #buffers: Buffer[] = [];
  readonly #starts: Float64Array;
  readonly #ranges: Float32Array;
  #from: Uint8Array = new Uint8Array(0);
  #range = 0;

  constructor(sets: VectorSets, products: StoredProducts) {
    this.count = sets.count;
    this.#products = products;
    this.#quantization = sets.quantization;
    this.#starts = new Float64Array(this.count);
    this.#ranges = new Float32Array(this.count);
    sets.begin();
    for (let rank = 0; sets.next(); rank++) {
      this.#buffers.push(sets.buffer);
      this.#starts[rank] = sets.vectorStart;
      this.#ranges[rank] = sets.range;
    }
    this.#vectorBytes = sets.vectorEnd - sets.vectorStart;
  }

  from(rank: number): void {
    const start = this.#starts[rank];
    this.#from = this.#buffers[rank].subarray(start, start + this.#vectorBytes);
    this.#range = this.#ranges[rank];
    if (this.#quantization !== Quantization.Bit) this.#products.setQuery(this.#from);
  }

  to(rank: number): number {
    const buffer = this.#buffers[rank];
    const start = this.#starts[rank];
    if (this.#quantization === Quantization.Bit) return differingBits(this.#from, buffer, start);
    const products = this.#products;
    buffer.copy(products.rows, 0, start, start + this.#vectorBytes);
    if (this.#quantization === Quantization.None) {
      return 1 - products.ofFloats(0, this.#vectorBytes / FLOAT_BYTES);
    }
    const scale = (this.#range * this.#ranges[rank]) / (BYTE_MAX * BYTE_MAX);
    return 1 - products.ofBytes(0, this.#vectorBytes) * scale;
  }
}

export const vectorSetType: ValueTypeSpec = {
  name: "vectorset",
  redisType: REDIS_MODULE_TYPE,
  encoding: () => "raw",
  length: ({ vectorSets }, ref) => {
    vectorSets.open(ref);
    return vectorSets.count;
  },
  sizeInScripts: vectorSetSize,
  digest: digestVectorSet,
  rdb: {
    forms: { [MODULE_VALUE]: { redis: 800 } },
    dump: dumpVectorSet,
    newExporter: newVectorSetExporter,
  },
  nouns: ["vector set", "vector sets"],
};

function vectorSetSize({ vectorSets }: KeyspaceApi, ref: EntryRef): number {
  vectorSets.open(ref);
  return vectorSets.count * (1 + vectorBytes(vectorSets) / BYTES_PER_ELEMENT);
}

function digestVectorSet({ vectorSets }: KeyspaceApi, ref: EntryRef, digest: Digest): void {
  vectorSets.open(ref);
  const all = digest.part();
  const facts = digest.part();
  facts.append(String(vectorSets.count));
  facts.append(String(vectorSets.dimensions));
  all.add(facts.bytes);
  vectorSets.begin();
  while (vectorSets.next()) {
    const { buffer, vectorStart, vectorEnd, nameStart, nameEnd } = vectorSets;
    const { attributeStart, attributeEnd } = vectorSets;
    const one = digest.part();
    one.append(buffer.subarray(vectorStart, vectorEnd));
    one.append(buffer.subarray(nameStart, nameEnd));
    if (attributeStart < attributeEnd) one.append(buffer.subarray(attributeStart, attributeEnd));
    all.add(one.bytes);
  }
  digest.add(all.bytes);
}

/** Without a graph, so only Ferrite can restore it. */
function dumpVectorSet({ vectorSets }: KeyspaceApi, ref: EntryRef, output: ValueOutput): void {
  vectorSets.open(ref);
  writeVectorSet(vectorSets, output);
}

/** Redis needs a graph with the elements. Building it takes about a second for 2,000 of them. */
function newVectorSetExporter(): Exporter {
  const linker = new VectorSetLinker();
  return function* ({ vectorSets }, ref, output) {
    vectorSets.open(ref);
    writeVectorSet(vectorSets, output, yield* linker.link(vectorSets));
  };
}
