/** Builds an HNSW graph for export. Ferrite stores none in the value, but Redis cannot load a vector set without one. */
import { Quantization, type VectorSets } from "@ferrite/storage";
import { StoredProducts } from "../../vectors/stored-products.ts";
import { LayeredGraph, type Distances } from "../../vectors/layered-graph.ts";
import { differingBits } from "./vector-distance.ts";

/** More links per element cost memory without improving recall. */
const LINKS_MAX = 64;
const ELEMENTS_AT_ONCE = 64;
const FLOAT_BYTES = 4;
const BYTE_MAX = 127;

export class VectorSetLinker {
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
