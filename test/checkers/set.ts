/** Checks a set to which each element is added once, and which is read as a whole. */
import { isBefore, type Operation } from "./history.ts";

export type SetInput =
  | { readonly kind: "add"; readonly element: string }
  | { readonly kind: "read" };

export interface SetOutput {
  /** The result of a read. */
  readonly elements: readonly string[];
}

export type SetAnomalyKind = "lost" | "stale" | "phantom" | "failed" | "duplicate" | "vanished";

export interface SetAnomaly {
  readonly kind: SetAnomalyKind;
  readonly element: string;
}

type SetOperation = Operation<SetInput, SetOutput>;

/**
 * All operations must be on one set, and reads must be linearizable. The anomalies of an element are:
 *
 *   lost       acknowledged, missing from a later read, and never read
 *   stale      acknowledged or read, missing from a later read, and present again afterwards
 *   vanished   read, but then missing from the last reads
 *   phantom    read, but not added before the read ended
 *   failed     read, although its add failed
 *   duplicate  present twice in one read
 */
export function checkSet(operations: readonly SetOperation[]): SetAnomaly[] {
  const anomalies: SetAnomaly[] = [];
  const adds = new Map<string, SetOperation>();
  for (const operation of operations) {
    if (operation.input.kind === "add") adds.set(operation.input.element, operation);
  }
  const reads = operations
    .filter(({ input, outcome }) => input.kind === "read" && outcome === "ok")
    .map((read) => ({ read, elements: new Set(read.output!.elements) }))
    .sort((left, right) => left.read.startMs - right.read.startMs);
  const reported = new Set<string>();
  const report = (kind: SetAnomalyKind, element: string): void => {
    if (reported.has(`${kind} ${element}`)) return;
    reported.add(`${kind} ${element}`);
    anomalies.push({ kind, element });
  };
  for (const { read, elements } of reads) {
    if (elements.size !== read.output!.elements.length) {
      for (const element of twice(read.output!.elements)) report("duplicate", element);
    }
    for (const element of elements) {
      const add = adds.get(element);
      if (add === undefined || isBefore(read, add)) report("phantom", element);
      else if (add.outcome === "fail") report("failed", element);
    }
  }
  for (const [element, add] of adds) {
    const fate = fateOf(element, add, reads);
    if (fate !== null) report(fate, element);
  }
  return anomalies;
}

function fateOf(
  element: string,
  add: SetOperation,
  reads: readonly { readonly read: SetOperation; readonly elements: ReadonlySet<string> }[],
): SetAnomalyKind | null {
  /** The element must be present from its acknowledgement or its first read on. */
  let knownMs = add.outcome === "ok" ? add.endMs : Infinity;
  const acknowledgedMs = knownMs;
  for (const { read, elements } of reads) {
    if (elements.has(element)) knownMs = Math.min(knownMs, read.endMs);
  }
  const missing = reads.filter(({ read, elements }) => {
    return read.startMs > knownMs && !elements.has(element);
  });
  if (missing.length === 0) return null;
  const lastMissingMs = missing.at(-1)!.read.startMs;
  const isBack = reads.some(({ read, elements }) => {
    return elements.has(element) && read.startMs > lastMissingMs;
  });
  if (isBack) return "stale";
  const wasSeen = reads.some(({ elements }) => elements.has(element));
  return wasSeen || acknowledgedMs === Infinity ? "vanished" : "lost";
}

function twice(elements: readonly string[]): string[] {
  return elements.filter((element, at) => elements.indexOf(element) !== at);
}
