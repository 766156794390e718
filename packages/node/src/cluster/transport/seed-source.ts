/** Where members may be, for a node that misses some. The addresses say nothing of who is there. */
export interface SeedSource {
  /**
   * host:port of every place to ask at, found out anew. Never rejects: a source that fails gives none, and says so itself.
   */
  look(): Promise<readonly string[]>;
  /** Why there are fewer places than there should be, for people; null when nothing is wrong. */
  readonly problem: string | null;
  /** Calls the listener when it is worth looking again at once. The returned function ends it. */
  onChange(listener: () => void): () => void;
}
