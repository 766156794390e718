/** What a script may use. `LuaLimits` are settings of the runtime, the others are Lua's own. */
export interface LuaLimits {
  /**
   * `lua-step-limit`: instructions, and what library functions do in their place. Ten million take a fifth of a second, and a whole
   * one where a script calls nothing but the dearest functions. Nobody else is served meanwhile, on any node.
   */
  readonly stepsMax: number;
  /** `lua-memory-limit`: bytes of all strings, tables and functions that are made, also of those that are forgotten again. */
  readonly bytesMax: number;
  /** `lua-memory-limit`, too: the longest string. JSON can make six bytes of one, and JavaScript has strings up to 512 MiB. */
  readonly stringBytesMax: number;
  /** False: functions take nothing of `bytesMax`. For scripts that have run so once, and have to come out the same. */
  readonly countsClosures: boolean;
  /** False: there is no end to work beside the steps (`meter.ts`), and the texts of errors take nothing of `bytesMax`. The same. */
  readonly countsWork: boolean;
}

export const DEFAULT_LIMITS: LuaLimits = {
  stepsMax: 10_000_000,
  bytesMax: 512 * 1024 * 1024,
  stringBytesMax: 64 * 1024 * 1024,
  countsClosures: true,
  countsWork: true,
};

/** Work that a script may cause for each step that it may take. */
export const WORK_PER_STEP = 32;

/** Functions that have called each other and not returned: "stack overflow". */
export const FRAMES_MAX = 20_000;
/** Calls that library functions and metamethods make inside each other, and levels of syntax: "C stack overflow". */
export const NESTED_CALLS_MAX = 200;
/** Values that a library function may take or return: "too many results to unpack" and its like. */
export const STACK_VALUES_MAX = 8000;
/** Parts of a pattern that wait for the rest: "pattern too complex". */
export const PATTERN_DEPTH_MAX = 200;
export const CAPTURES_MAX = 32;
