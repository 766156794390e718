/** CLIENT KILL and CLIENT PAUSE on the other nodes of the cluster. Each `done` may be called synchronously. */

export interface KillFilter {
  id?: number | undefined;
  type?: string | undefined;
  address?: string | undefined;
  localAddress?: string | undefined;
  user?: string | undefined;
  /** Younger connections do not match. */
  leastAgeMs?: number | undefined;
}

export interface OtherNodesView {
  /** `done` gets the number of connections that the reachable nodes have closed. */
  kill(filter: KillFilter, done: (count: number) => void): void;
  pause(held: "all" | "writes", milliseconds: number, done: () => void): void;
  unpause(done: () => void): void;
}
