/** The ports that `ferrite dev` assigns, as offsets from the base port. */
const NODE_STEP = 100;
export const HTTP_OFFSET = 1701;
const OFFSETS_OF_A_NODE = [0, 1, HTTP_OFFSET, 10_000];

/** Offsets of the client ports. */
export function clientOffsets(nodeCount: number): number[] {
  return Array.from({ length: nodeCount }, (_, at) => at * NODE_STEP);
}

/** Offsets of all ports. */
export function clusterOffsets(nodeCount: number): number[] {
  return clientOffsets(nodeCount).flatMap((step) =>
    OFFSETS_OF_A_NODE.map((offset) => step + offset),
  );
}
