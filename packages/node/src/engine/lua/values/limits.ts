/** Limits of scripts. `LuaLimits` are settings of the runtime; the others are Lua's own. */
export type LuaLimits = Readonly<typeof DEFAULT_LIMITS>;

export const DEFAULT_LIMITS = {
  /**
   * For loading libraries and for old log entries: instructions, and the equivalent work of library functions. Ten million take 0.2 s, or 1 s with
   * only the most expensive functions. Every node is blocked meanwhile.
   */
  stepsMax: 10_000_000,
  /** `lua-memory-limit`: bytes of all strings, tables and functions created, including garbage. A budget replaces it. */
  bytesMax: 512 * 1024 * 1024,
  /**
   * The longest string, also reported as `lua-memory-limit`. JSON can expand a byte to six, and V8's strings end at 512
   * MiB.
   */
  stringBytesMax: 64 * 1024 * 1024,
  /** If false, closures do not count towards `bytesMax`. A stored library is reloaded that way. */
  countsClosures: true,
  /**
   * If false, work beyond steps (`meter.ts`) is unlimited and error texts do not count towards `bytesMax`. Also for
   * reloading.
   */
  countsWork: true,
};

/** The work allowed per allowed step. */
export const WORK_PER_STEP = 32;

/** Maximum call depth: "stack overflow". */
export const FRAMES_MAX = 20_000;
/** Maximum depth of calls from library functions and metamethods, and of syntax levels: "C stack overflow". */
export const NESTED_CALLS_MAX = 200;
/** Maximum collections that have each interrupted a further nested call that is still running: the memory error. */
export const NESTED_GENERATIONS_MAX = 4;
/** Maximum values that a library function takes or returns: "too many results to unpack" and similar errors. */
export const STACK_VALUES_MAX = 8000;
/** Maximum recursion depth of a pattern match: "pattern too complex". */
export const PATTERN_DEPTH_MAX = 200;
export const CAPTURES_MAX = 32;
