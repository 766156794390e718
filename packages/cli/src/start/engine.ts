/**
 * V8 settings for a node's process. V8's defaults suit web pages and short programs. With three nodes on two cores and
 * 200 clients, these settings save about a tenth of the CPU time per write (median of six rounds, ratios 0.69 to 0.96).
 *
 * No setting changes behavior. A Node.js version that does not know one prints a warning and runs without it.
 */

/** Sets V8 options by their command-line names. */
export type SetFlags = (flags: string) => void;

export const ENGINE_FLAGS: readonly string[] = [
  /**
   * Lets the heap grow to three times the live size before the next full collection (V8 itself allows up to four for
   * programs that allocate fast). A node allocates little on the heap, so V8 would allow only 10%, but each batch of
   * writes adds buffers that live as long as the log cache. That triggered a full collection of 25 MB every other
   * second, which freed almost nothing. The cost is at most 50 MB more for 25 MB of live data.
   */
  "--heap-growing-percent=200",
  /**
   * Optimizes a function after this many calls instead of 3000. Code that runs once per batch of writes runs a few
   * hundred times a second, and would stay slow for ten seconds or more after each restart.
   */
  "--invocation-count-for-turbofan=500",
  /**
   * Raises the inlining budget from 920 bytes. The keyspace consists of many short functions that reread the same
   * header unless they are compiled together. This saves 5% of the CPU time per write.
   */
  "--max-inlined-bytecode-size-cumulative=3000",
  /**
   * Once objects from an allocation site have lived long, as requests do in a burst, V8 allocates later ones in the old
   * generation, even after the burst. They then retain what they reference until a full collection. After 1,000
   * semantic cache inserts, that was the body of every query, and caused a full collection per 1,600 queries. A node's
   * long-lived data is off the heap anyway.
   */
  "--no-allocation-site-pretenuring",
  /**
   * V8 shrinks an idle young generation to 1 MiB, and doubles it only after as much as it holds has survived. Few
   * request objects survive, so a loaded node would stay at 2 MiB for minutes and pause whenever that is full. This
   * makes it grow in one step.
   */
  "--semi-space-growth-factor=16",
];

/**
 * Applies to all threads. Call it once, after the node has started: with non-default flags, Node.js discards the
 * precompiled code of its own modules and recompiles them in every thread.
 */
export function tuneEngine(setFlags: SetFlags): void {
  for (const flag of ENGINE_FLAGS) setFlags(flag);
}

/**
 * Replaces these getters of the global object with plain values, which optimized code can treat as constants instead of
 * calling them at each use.
 */
export function settleGlobals(global: object): void {
  for (const name of ["Buffer", "performance", "process"]) {
    const value: unknown = Reflect.get(global, name);
    Object.defineProperty(global, name, { value, writable: true, configurable: true });
  }
}
