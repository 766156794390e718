import { ValueType } from "@ferrite/storage";
import { COPY_NS, endOfKeys, largestOption } from "../costs.ts";
import { SKETCH_BYTES_MAX, SketchValue } from "../sketch/sketch-value.ts";
import type { Cost, Estimate } from "../views/budget-view.ts";
import { DEFAULT_COMPRESSION, Digest } from "./digest.ts";

const BYTES_PER_COMPRESSION = 96;

function digestOf(estimate: Estimate, index: number): Digest | null {
  const ref = estimate.find(index, ValueType.TDigest);
  return ref === 0 ? null : new Digest(new SketchValue(estimate.keyspace, ref));
}

function nodesOf(digest: Digest | null): number {
  return digest === null ? 0 : digest.joined + digest.others;
}

/** The nodes are copied, sorted and merged. */
function addJoin(estimate: Estimate, nodes: number): void {
  estimate.work(nodes * 500);
  estimate.temporary(nodes * 48);
}

/** A new digest is built outside the keyspace and then copied into it. */
function addDraft(estimate: Estimate, leastBytes: number): void {
  const compression = largestOption(estimate.argv, "COMPRESSION", 2) || DEFAULT_COMPRESSION;
  const bytes = Math.min(
    Math.max(compression * BYTES_PER_COMPRESSION, leastBytes),
    SKETCH_BYTES_MAX,
  );
  estimate.work(bytes * 2 * COPY_NS);
  estimate.temporary(bytes);
  estimate.store(bytes);
}

export const digestCreateCost: Cost = (estimate) => addDraft(estimate, 0);

export const digestQueryCost: Cost = (estimate) => {
  const nodes = nodesOf(digestOf(estimate, 1));
  addJoin(estimate, nodes);
  estimate.work(estimate.argv.count * (500 + nodes * 2));
};

export const digestAddCost: Cost = (estimate) => {
  const digest = digestOf(estimate, 1);
  const nodes = nodesOf(digest) + estimate.argv.count;
  if (digest !== null && nodes >= digest.capacity) addJoin(estimate, nodes);
};

export const digestMergeCost: Cost = (estimate) => {
  let nodes = nodesOf(digestOf(estimate, 1));
  let bytes = estimate.valueBytes(1);
  const end = endOfKeys(estimate.argv, 2);
  const given = largestOption(estimate.argv, "COMPRESSION", 2) * BYTES_PER_COMPRESSION;
  for (let index = 3; index < end; index++) {
    nodes += nodesOf(digestOf(estimate, index));
    bytes = Math.max(bytes, estimate.valueBytes(index));
  }
  // The result is merged again after each source.
  const kept = Math.min(nodes, Math.max(bytes, given) / BYTES_PER_COMPRESSION);
  estimate.work(nodes * 500 + (end - 2) * (20_000 + kept * 200));
  addJoin(estimate, Math.min(nodes, kept * 6));
  addDraft(estimate, bytes);
};
