/**
 * An HNSW graph as Redis expects it with an exported vector set. Links are bidirectional, and each layer has a quarter
 * of the vectors of the one below. Every layer is connected.
 */
import { LeastHeap, NearestFew } from "./nearest-few.ts";
import { mixedNumber } from "./mixed-number.ts";

const LAYERS_MAX = 16;

/** The bidirectional links of a layered graph. A vector's first link in a layer is never removed. */
export class LayeredLinks {
  /** Maximum links per vector and layer. */
  readonly capacity: number;
  /** The target and length of each link. A vector's links in one layer are contiguous from `start`. */
  readonly ends: Uint32Array;
  readonly distances: Float32Array;
  readonly #counts: Uint16Array;
  /** Each vector's row for layer 0. Its higher layers follow. */
  readonly #rows: Uint32Array;

  constructor(vectors: number, capacity: number) {
    this.capacity = capacity;
    this.#rows = new Uint32Array(vectors);
    let rows = 0;
    for (let vector = 0; vector < vectors; vector++) {
      this.#rows[vector] = rows;
      rows += topLayerOf(vector) + 1;
    }
    this.#counts = new Uint16Array(rows);
    this.ends = new Uint32Array(rows * capacity);
    this.distances = new Float32Array(rows * capacity);
  }

  start(vector: number, layer: number): number {
    return (this.#rows[vector] + layer) * this.capacity;
  }

  count(vector: number, layer: number): number {
    return this.#counts[this.#rows[vector] + layer];
  }

  hasRoom(vector: number, layer: number): boolean {
    return this.count(vector, layer) < this.capacity;
  }

  join(one: number, other: number, layer: number, distance: number): void {
    this.#add(one, other, layer, distance);
    this.#add(other, one, layer, distance);
  }

  part(one: number, other: number, layer: number): void {
    this.#remove(one, other, layer);
    this.#remove(other, one, layer);
  }

  /** Whether this is the later vector's first link. Those links keep the layer connected. */
  isKept(one: number, other: number, layer: number): boolean {
    return this.ends[this.start(Math.max(one, other), layer)] === Math.min(one, other);
  }

  #add(from: number, to: number, layer: number, distance: number): void {
    const at = this.start(from, layer) + this.#counts[this.#rows[from] + layer]++;
    this.ends[at] = to;
    this.distances[at] = distance;
  }

  #remove(from: number, to: number, layer: number): void {
    const start = this.start(from, layer);
    const last = start + --this.#counts[this.#rows[from] + layer];
    const at = this.ends.indexOf(to, start);
    this.ends[at] = this.ends[last];
    this.distances[at] = this.distances[last];
  }
}

/** A deterministic quarter of each layer is also in the next. */
export function topLayerOf(vector: number): number {
  let layer = 0;
  for (let mixed = mixedNumber(vector + 1); (mixed & 3) === 0 && layer < LAYERS_MAX - 1; layer++) {
    mixed >>>= 2;
  }
  return layer;
}

/** The beam width for linking a vector. */
const EXPLORED = 128;

/** Distances between vectors, which are identified by their positions. */
export interface Distances {
  readonly count: number;
  /** Sets the vector from which `to` measures. */
  from(vector: number): void;
  to(vector: number): number;
}

export class LayeredGraph {
  readonly links: LayeredLinks;
  readonly #distances: Distances;
  /** Links that a new vector makes per layer. It has room for as many again from later vectors. */
  readonly #wanted: number;
  readonly #ways = new LeastHeap();
  readonly #found = new NearestFew();
  /** The search in which each vector was last visited. */
  readonly #seen: Uint32Array;
  #searches = 0;
  size = 0;
  #entry = 0;
  #top = -1;
  /** The last vector added to each layer. */
  readonly #newest: number[] = [];

  constructor(distances: Distances, wanted: number) {
    this.#distances = distances;
    this.#wanted = wanted;
    this.#seen = new Uint32Array(distances.count);
    this.links = new LayeredLinks(distances.count, 2 * wanted);
  }

  /** Links the next vector. */
  add(): void {
    const vector = this.size++;
    const top = topLayerOf(vector);
    let near = this.#entry;
    for (let layer = this.#top; layer > top; layer--) near = this.#near(vector, near, layer, 1);
    for (let layer = Math.min(this.#top, top); layer >= 0; layer--) {
      near = this.#near(vector, near, layer, EXPLORED);
      this.#link(vector, layer);
    }
    for (let layer = 0; layer <= top; layer++) this.#newest[layer] = vector;
    if (top <= this.#top) return;
    this.#top = top;
    this.#entry = vector;
  }

  /** Collects the nearest vectors of a layer in `#found`, and returns the best. */
  #near(vector: number, entry: number, layer: number, count: number): number {
    const distances = this.#distances;
    const seen = this.#seen;
    const ways = this.#ways;
    const found = this.#found.reset(count);
    const { ends } = this.links;
    const search = ++this.#searches;
    distances.from(vector);
    seen[entry] = search;
    const first = distances.to(entry);
    found.offer(entry, -first);
    ways.size = 0;
    ways.push(first, entry);
    while (ways.size > 0 && -ways.keys[0] >= found.worst) {
      const from = ways.items[0];
      ways.shift();
      const start = this.links.start(from, layer);
      const end = start + this.links.count(from, layer);
      for (let at = start; at < end; at++) {
        const other = ends[at];
        if (seen[other] === search) continue;
        seen[other] = search;
        const distance = distances.to(other);
        if (-distance <= found.worst) continue;
        found.offer(other, -distance);
        ways.push(distance, other);
      }
    }
    return found.sort().items[0];
  }

  /** Links to those of the nearest that lie in different directions. */
  #link(vector: number, layer: number): void {
    const { links } = this;
    const { items, similarities, size } = this.#found;
    for (let at = 0; at < size && links.count(vector, layer) < this.#wanted; at++) {
      const other = items[at];
      const distance = -similarities[at];
      if (!this.#isBesideLinked(vector, other, layer, distance)) continue;
      if (links.hasRoom(other, layer) || this.#makeRoom(other, layer, distance)) {
        links.join(vector, other, layer, distance);
      }
    }
    if (links.count(vector, layer) > 0) return;
    // No neighbour has room. The newest vector does, since it has only its own links.
    const last = this.#newest[layer];
    this.#distances.from(vector);
    links.join(vector, last, layer, this.#distances.to(last));
  }

  /** HNSW's heuristic: true if no linked vector is nearer to `other` than `vector` is. */
  #isBesideLinked(vector: number, other: number, layer: number, distance: number): boolean {
    const { links } = this;
    const start = links.start(vector, layer);
    const end = start + links.count(vector, layer);
    if (start === end) return true;
    this.#distances.from(other);
    for (let at = start; at < end; at++) {
      if (this.#distances.to(links.ends[at]) < distance) return false;
    }
    return true;
  }

  /** Drops the vector's longest link, if it is longer than the new one and its other end keeps enough links. */
  #makeRoom(vector: number, layer: number, distance: number): boolean {
    const { links } = this;
    const start = links.start(vector, layer);
    let longest = distance;
    let parted = -1;
    for (let at = start; at < start + links.capacity; at++) {
      const other = links.ends[at];
      if (links.distances[at] <= longest || links.isKept(vector, other, layer)) continue;
      if (links.count(other, layer) <= this.#wanted / 2) continue;
      longest = links.distances[at];
      parted = other;
    }
    if (parted === -1) return false;
    links.part(vector, parted, layer);
    return true;
  }
}
