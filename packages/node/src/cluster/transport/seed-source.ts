/** A source of addresses where members may be found. It does not say which node is at each. */
export interface SeedSource {
  /** Resolves the seeds again, as host:port. It never rejects: a source that fails returns no addresses and reports the failure itself. */
  look(): Promise<readonly string[]>;
  /** A description of why addresses are missing, or null. */
  readonly problem: string | null;
  /** Calls the listener when the seeds may have changed. The returned function unsubscribes it. */
  onChange(listener: () => void): () => void;
}
