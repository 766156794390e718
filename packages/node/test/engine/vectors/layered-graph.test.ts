import { describe, expect, it } from "vitest";
import {
  LayeredGraph,
  topLayerOf,
  type Distances,
  type LayeredLinks,
} from "../../../src/engine/vectors/layered-graph.ts";
import { cosine } from "../../search/vectors/exact-space.ts";
import { RandomVectors } from "./random-vectors.ts";

const COUNT = 1500;
const WANTED = 4;

function distancesOf(vectors: readonly Float32Array[]): Distances {
  let from = vectors[0];
  return {
    count: vectors.length,
    from: (vector) => {
      from = vectors[vector];
    },
    to: (vector) => 1 - cosine(from, vectors[vector]),
  };
}

function graphOf(vectors: readonly Float32Array[]): LayeredGraph {
  const graph = new LayeredGraph(distancesOf(vectors), WANTED);
  while (graph.size < vectors.length) graph.add();
  return graph;
}

function endsOf(links: LayeredLinks, vector: number, layer: number): readonly number[] {
  const start = links.start(vector, layer);
  return [...links.ends.subarray(start, start + links.count(vector, layer))];
}

/** The number of vectors reachable from the layer's first member. */
function reached(links: LayeredLinks, members: readonly number[], layer: number): number {
  const seen = new Set(members.slice(0, 1));
  for (const vector of seen) for (const end of endsOf(links, vector, layer)) seen.add(end);
  return seen.size;
}

describe.each([
  ["in clusters", (): Float32Array[] => vectorsOf(40)],
  [
    "that are nearly all the same",
    (): Float32Array[] => vectorsOf(1).map((one, at, all) => (at % 50 === 0 ? one : all[0])),
  ],
])("A graph of vectors %s", (_, make) => {
  const { links } = graphOf(make());
  const all = Array.from({ length: COUNT }, (_one, vector) => vector);
  const layers = Array.from(
    { length: Math.max(...all.map(topLayerOf)) + 1 },
    (_one, layer) => layer,
  );

  it("has symmetric links, no duplicate links, and no more links per vector than its capacity", () => {
    for (const layer of layers) {
      for (const vector of all.filter((one) => topLayerOf(one) >= layer)) {
        const ends = endsOf(links, vector, layer);
        expect(ends.length).toBeLessThanOrEqual(links.capacity);
        expect(new Set(ends).size).toBe(ends.length);
        expect(ends).not.toContain(vector);
        for (const end of ends) expect(endsOf(links, end, layer)).toContain(vector);
      }
    }
  });

  it("is connected in every layer", () => {
    expect(layers.length).toBeGreaterThan(3);
    for (const layer of layers) {
      const members = all.filter((one) => topLayerOf(one) >= layer);
      expect(reached(links, members, layer), `layer ${layer}`).toBe(members.length);
    }
  });
});

function vectorsOf(clusters: number): Float32Array[] {
  const random = new RandomVectors(12, clusters, 5);
  return Array.from({ length: COUNT }, () => random.next());
}
