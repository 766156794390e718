/** One client request and its result. */

/** The kind of object that a key holds. Each has its own checker. */
export type Model = "register" | "list" | "counter" | "set";

export type Call =
  | { readonly kind: "read" }
  /** SET; every value of a run is written once. */
  | { readonly kind: "write"; readonly value: string }
  /** GETSET, which returns the previous value. */
  | { readonly kind: "swap"; readonly value: string }
  /** APPEND of a token and a comma. */
  | { readonly kind: "append"; readonly token: string }
  /** INCR of a counter. */
  | { readonly kind: "increment" }
  /** SET of a key whose name is the element. */
  | { readonly kind: "add" };

export type Consistency = "session" | "linearizable";

/**
 * An "ok" operation took effect once. A "fail" never does (a failed read returned nothing). An "unknown" takes effect
 * at most once, possibly later.
 */
export type OperationOutcome = "ok" | "fail" | "unknown";

export interface Operation {
  readonly client: number;
  /** Unique across all clients. Session guarantees hold per connection. */
  readonly connection: number;
  readonly node: number;
  readonly consistency: Consistency;
  readonly model: Model;
  readonly key: string;
  readonly call: Call;
  /** Positions in the sequence of all calls and returns of a run. */
  readonly calledAt: number;
  returnedAt: number | null;
  /** Milliseconds since the run began. */
  readonly calledMs: number;
  returnedMs: number | null;
  outcome: OperationOutcome;
  /** The value of a successful reply. */
  result: string | number | null;
}

export function isWrite(operation: Operation): boolean {
  return operation.call.kind !== "read";
}
