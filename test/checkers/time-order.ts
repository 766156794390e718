/** Adds the real-time order of transactions to a graph, as its transitive reduction. */
import type { DependencyGraph } from "./dependency-graph.ts";
import type { ListTransaction } from "./history.ts";

/** A transaction with an unknown outcome has no end, so it precedes no other. */
export function addTimeOrder(
  graph: DependencyGraph,
  transactions: readonly ListTransaction[],
): void {
  const starts = indexesBy(transactions, ({ startMs }) => startMs);
  const ends = indexesBy(transactions, ({ endMs }) => endMs).filter(
    (at) => transactions[at].outcome === "ok",
  );
  /** The ended transactions that precede no other ended one. */
  let frontier: number[] = [];
  let nextEnd = 0;
  for (const to of starts) {
    const { startMs, outcome } = transactions[to];
    if (outcome === "fail") continue;
    for (; nextEnd < ends.length && transactions[ends[nextEnd]].endMs < startMs; nextEnd++) {
      const ended = ends[nextEnd];
      const begunMs = transactions[ended].startMs;
      frontier = frontier.filter((at) => transactions[at].endMs >= begunMs);
      frontier.push(ended);
    }
    for (const from of frontier) graph.add({ from, to, kind: "rt", key: "" });
  }
}

function indexesBy(
  transactions: readonly ListTransaction[],
  moment: (transaction: ListTransaction) => number,
): number[] {
  return [...transactions.keys()].sort(
    (left, right) => moment(transactions[left]) - moment(transactions[right]),
  );
}
