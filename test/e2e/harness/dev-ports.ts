/** Where `ferrite dev` puts the ports of its nodes, from the base port. */
const NODE_STEP = 100;
export const HTTP_OFFSET = 1701;
const OFFSETS_OF_A_NODE = [0, 1, HTTP_OFFSET, 10_000];

/** Of each node's port for clients. */
export function clientOffsets(nodeCount: number): number[] {
  return Array.from({ length: nodeCount }, (_, at) => at * NODE_STEP);
}

/** Of all ports of a cluster. */
export function clusterOffsets(nodeCount: number): number[] {
  return clientOffsets(nodeCount).flatMap((step) =>
    OFFSETS_OF_A_NODE.map((offset) => step + offset),
  );
}
