/**
 * How V8 is run in a process that is a node. Its defaults are made for pages and short programs; a node is neither, and
 * with three nodes on two cores this takes about a tenth off the processor time of a write (median of six rounds, 0.69 to
 * 0.96 of it, 200 clients).
 *
 * No setting changes what a program does. A Node version that does not know one of them says so once on
 * standard error and runs as it always did.
 */

/** Sets V8 options by their names on V8's command line. */
export type SetFlags = (flags: string) => void;

export const ENGINE_FLAGS: readonly string[] = [
  /*
   * The heap may become three times what survived the last full collection before the next one begins (V8 itself goes
   * up to four for programs that allocate fast). A node allocates little on the heap, for which V8 allows it a tenth; but
   * every batch of writes brings buffers that live as long as the log's cache. So it was collected whole every other
   * second, 25 MB of code and tables each time, to find next to nothing. The price: 50 MB more at most for 25 MB that live.
   */
  "--heap-growing-percent=200",
  /*
   * A function is compiled by the optimizing compiler after this many calls, not after 3000. What runs once for a batch
   * of writes runs some hundred times a second: with V8's own number that code is slow for the first ten
   * seconds and more under load, which come after each restart.
   */
  "--invocation-count-for-turbofan=500",
  /*
   * So many bytes of the functions that one calls are compiled into it, not 920. The keyspace is made of many short ones, which read
   * the same header again and again unless the compiler sees them together. A twentieth less processor time for a write.
   */
  "--max-inlined-bytecode-size-cumulative=3000",
  /*
   * V8 makes objects old from their birth at a place in the code whose objects have once lived long, as requests do under a burst. It
   * stays so after the burst, and each of them keeps all that it points to until the whole heap is collected: after 1,000 inserts into
   * the semantic cache that was every query's body, and a full collection for each 1,600 queries. What a node keeps is not on the heap.
   */
  "--no-allocation-site-pretenuring",
  /*
   * In a quiet moment V8 shrinks the young generation to 1 MiB, and doubles it whenever as much as it holds has survived. Of
   * requests next to nothing does: a node under load stayed at 2 MiB for minutes, and pauses each time that is full. So it grows in one step.
   */
  "--semi-space-growth-factor=16",
];

/**
 * For this process and all its threads. Called once, when the node has started: with other flags than its own, Node.js throws away the
 * compiled form of its modules and compiles each anew, in every thread.
 */
export function tuneEngine(setFlags: SetFlags): void {
  for (const flag of ENGINE_FLAGS) setFlags(flag);
}

/**
 * Node.js keeps these behind getters of the global object, which compiled code has to call at each mention. As plain values they are
 * constants to it.
 */
export function settleGlobals(global: object): void {
  for (const name of ["Buffer", "performance", "process"]) {
    const value: unknown = Reflect.get(global, name);
    Object.defineProperty(global, name, { value, writable: true, configurable: true });
  }
}
