/**
 * Checks the session guarantees of each connection (Terry et al., 1994) on append-only lists:
 *
 *   read your writes     a read shows the connection's earlier appends
 *   monotonic reads      a read shows everything that an earlier read showed
 *   monotonic writes     the connection's appends take effect in order
 *   writes follow reads  an append comes after everything that the connection had read
 *
 * An append with an unknown outcome need only follow the reads that returned before it was sent, because the reads of
 * its own pipeline may already show it.
 *
 * A connection's operations must be in the order in which they were sent.
 */
import type { Operation } from "./history.ts";
import type { AppendInput, AppendOutput } from "./models.ts";

export type SessionGuarantee =
  | "read your writes"
  | "monotonic reads"
  | "monotonic writes"
  | "writes follow reads";

export interface SessionAnomaly {
  readonly guarantee: SessionGuarantee;
  readonly sentence: string;
}

type ListOperation = Operation<AppendInput, AppendOutput>;

/** `orders` has the known order of the appends to each key. */
export function checkSessions(
  operations: readonly ListOperation[],
  orders: ReadonlyMap<string, readonly string[]>,
): SessionAnomaly[] {
  const sessions = new Map<string, ListOperation[]>();
  for (const operation of operations) {
    const sessionName = `${operation.client}.${operation.connection} ${operation.key}`;
    const session = sessions.get(sessionName) ?? [];
    session.push(operation);
    sessions.set(sessionName, session);
  }
  const positions = new Map(
    [...orders].map(([key, order]) => {
      return [key, new Map(order.map((element, position) => [element, position]))] as const;
    }),
  );
  return [...sessions].flatMap(([sessionName, session]) => {
    return checkSession(sessionName, session, positions.get(session[0].key) ?? new Map());
  });
}

function checkSession(
  sessionName: string,
  session: readonly ListOperation[],
  positions: ReadonlyMap<string, number>,
): SessionAnomaly[] {
  const anomalies: SessionAnomaly[] = [];
  const report = (guarantee: SessionGuarantee, sentence: string): void => {
    anomalies.push({ guarantee, sentence: `${sessionName}: ${sentence}` });
  };
  /** The session's successful reads so far. */
  const reads: { readonly length: number; readonly endMs: number }[] = [];
  let written = 0;
  let read = 0;
  let lastAppend = -1;
  for (const { input, output, outcome, startMs, endMs } of session) {
    if (outcome === "fail") continue;
    if (input.kind === "append") {
      const position = positions.get(input.element);
      if (position === undefined) continue;
      if (position < lastAppend)
        report("monotonic writes", `${input.element} took effect before an earlier append`);
      const known = outcome === "ok" ? read : longestReadBefore(reads, startMs);
      if (position < known)
        report(
          "writes follow reads",
          `${input.element} is ordered before the end of an earlier read`,
        );
      lastAppend = Math.max(lastAppend, position);
      // An append with an unknown outcome may take effect at any time.
      if (outcome === "ok") written = Math.max(written, position + 1);
      continue;
    }
    if (outcome !== "ok" || output === null || !("elements" in output)) continue;
    const { length } = output.elements;
    if (length < written)
      report(
        "read your writes",
        `read ${length} elements after appending element number ${written}`,
      );
    if (length < read)
      report("monotonic reads", `read ${length} elements after an earlier read of ${read}`);
    read = Math.max(read, length);
    reads.push({ length, endMs });
  }
  return anomalies;
}

/** The longest list that a read returned before this time. */
function longestReadBefore(
  reads: readonly { readonly length: number; readonly endMs: number }[],
  beforeMs: number,
): number {
  let longest = 0;
  for (const { endMs, length } of reads) {
    if (endMs < beforeMs) longest = Math.max(longest, length);
  }
  return longest;
}
