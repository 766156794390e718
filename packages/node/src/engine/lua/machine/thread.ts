import { FRAMES_MAX } from "../values/limits.ts";
import { LuaFunction, nativeFunction, NOTHING, Upvalue } from "../values/function.ts";
import { meter, spendBytes, spendWork } from "../values/meter.ts";
import type { Prototype } from "../values/prototype.ts";
import { LuaObject, type LuaTypeName, type LuaValue } from "../values/value.ts";

/** A call that has not returned. Used again by the next one at the same depth. */
export interface Frame {
  callee: LuaFunction;
  /** Where the function lies; results go there, too. */
  at: number;
  /** Its first argument, or register. */
  base: number;
  /** Free places begin here. */
  top: number;
  /** The instruction that is being carried out, kept before anything that can fail or call. */
  pc: number;
  /** How many results the caller wants, -1 for all. */
  wanted: number;
  /** Arguments for `...`, which lie before `base`. */
  extraCount: number;
  /** Callers that gave their frame to this one. */
  tailCalls: number;
}

export type ThreadStatus = "suspended" | "running" | "normal" | "dead";

const NO_FUNCTION = nativeFunction(() => NOTHING);
/** What stays when a script has ended. */
const KEPT_PLACES = 256;
const KEPT_FRAMES = 32;
const PLACE_BYTES = 8;
const FRAME_BYTES = 100;
const THREAD_BYTES = 500;
const CLOSURE_BYTES = 48;
const UPVALUE_BYTES = 48;

/** The stack of a script, or of a coroutine in it. */
export class LuaThread extends LuaObject {
  readonly stack: LuaValue[] = [];
  readonly frames: Frame[] = [createFrame()];
  /** The frame in use. 0 is nobody's. */
  depth = 0;
  /** Behind values of which only the machine knows how many there are. */
  top = 0;
  status: ThreadStatus = "suspended";
  /** What `yield` hands out, while it does. */
  yielded: readonly LuaValue[] | null = null;
  /** Nested calls when it was resumed: only there it can yield. */
  resumedAt = 0;
  /** Behind the last place that was asked for since `reset`. */
  #used = 0;
  /** Upvalues that lie on the stack, by their place. */
  readonly #open: Upvalue[] = [];

  constructor() {
    super();
    spendBytes(THREAD_BYTES);
  }

  get typeName(): LuaTypeName {
    return "thread";
  }

  get openCount(): number {
    return this.#open.length;
  }

  /** All places below `end` are there. */
  reserve(end: number): void {
    const { stack } = this;
    if (end > this.#used) this.#used = end;
    if (stack.length >= end) return;
    spendBytes((end - stack.length) * PLACE_BYTES);
    while (stack.length < end) stack.push(undefined);
  }

  frameAt(depth: number): Frame {
    const { frames } = this;
    if (depth === frames.length && depth < FRAMES_MAX) {
      spendBytes(FRAME_BYTES);
      frames.push(createFrame());
    }
    return frames[depth];
  }

  /** A function that is made in `outer`, whose registers begin at `base`. */
  closure(prototype: Prototype, outer: LuaFunction, base: number): LuaFunction {
    const { openCount } = this;
    const upvalues = prototype.captures.map((source) =>
      source < 0 ? outer.upvalues[~source] : this.#share(base + source),
    );
    if (meter.countsClosures) {
      const shared = this.openCount - openCount;
      spendBytes(CLOSURE_BYTES + upvalues.length * PLACE_BYTES + shared * UPVALUE_BYTES);
    }
    return new LuaFunction(prototype, upvalues, null);
  }

  #share(index: number): Upvalue {
    const open = this.#open;
    let at = open.length;
    while (at > 0 && open[at - 1].index >= index) at--;
    if (at < open.length && open[at].index === index) return open[at];
    const upvalue = new Upvalue(this.stack, index);
    open.splice(at, 0, upvalue);
    return upvalue;
  }

  /** An error ends the calls above `depth`, which may not have paid for any of their instructions yet. */
  spendLostSteps(depth: number): void {
    for (let at = this.depth; at > depth; at--) {
      const { callee, pc } = this.frames[at];
      spendWork(callee.prototype === null ? 1 : 1 + pc);
    }
  }

  /** Variables from there on leave the stack. */
  close(from: number): void {
    const open = this.#open;
    while (open.length > 0 && open[open.length - 1].index >= from) {
      const upvalue = open.pop()!;
      upvalue.slots = [upvalue.slots[upvalue.index]];
      upvalue.index = 0;
    }
  }

  /** Forgets what a script has left. The next one finds as many places as this one did, and so pays as much for more. */
  reset(): void {
    this.close(0);
    this.depth = 0;
    const { stack, frames } = this;
    if (stack.length > KEPT_PLACES) stack.length = KEPT_PLACES;
    for (let at = Math.min(this.#used, stack.length) - 1; at >= 0; at--) stack[at] = undefined;
    this.#used = 0;
    while (stack.length < KEPT_PLACES) stack.push(undefined);
    if (frames.length > KEPT_FRAMES) frames.length = KEPT_FRAMES;
    while (frames.length < KEPT_FRAMES) frames.push(createFrame());
  }
}

function createFrame(): Frame {
  return {
    callee: NO_FUNCTION,
    at: 0,
    base: 0,
    top: 0,
    pc: 0,
    wanted: 0,
    extraCount: 0,
    tailCalls: 0,
  };
}
