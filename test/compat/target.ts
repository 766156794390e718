/** A target of Redis requests: a real redis-server, a Ferrite node, or a command table in this process. */

export interface Session {
  /** Sends complete, encoded requests in one pipeline, and resolves to their raw replies in order. */
  exchange(requests: readonly Buffer[]): Promise<readonly Buffer[]>;
  /** Removes all keys. */
  clear(): Promise<void>;
  close(): Promise<void>;
}

export interface Target {
  readonly name: string;
  /** A new connection that speaks this protocol. */
  open(protocol: 2 | 3): Promise<Session>;
}
