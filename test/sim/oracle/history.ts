/**
 * The clients' history. Every write appends a unique token to a key, so a key's final value gives the order of its
 * writes, and every value read must be a prefix of it.
 */
export type Outcome = "applied" | "failed" | "unknown";

export interface AppendRecord {
  readonly client: number;
  readonly key: string;
  readonly token: string;
  readonly startMs: number;
  endMs: number;
  outcome: Outcome;
}

export interface ReadRecord {
  readonly client: number;
  /** Name of the node that served the read. */
  readonly node: string;
  /** Number of the client's connection. Session guarantees end with the connection. */
  readonly connection: number;
  readonly key: string;
  readonly mode: "session" | "linearizable";
  readonly startMs: number;
  readonly endMs: number;
  readonly tokens: readonly string[];
  /** Tokens of this connection that were acknowledged before the read was made. */
  readonly ownAcknowledged: readonly string[];
}

export class History {
  readonly appends: AppendRecord[] = [];
  readonly reads: ReadRecord[] = [];
}

/** Tokens have a fixed length, so that a value can be split into them. */
export const TOKEN_LENGTH = 8;

export function splitTokens(value: string): string[] {
  const tokens: string[] = [];
  for (let at = 0; at < value.length; at += TOKEN_LENGTH)
    tokens.push(value.slice(at, at + TOKEN_LENGTH));
  return tokens;
}
