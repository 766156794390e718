import { FRAMES_MAX } from "../values/limits.ts";
import {
  CLOSURE_BYTES,
  LuaFunction,
  nativeFunction,
  NOTHING,
  PLACE_BYTES,
  Upvalue,
  UPVALUE_BYTES,
  type Prototype,
} from "../values/function.ts";
import { meter, spendBytes, spendWork } from "../values/meter.ts";
import {
  LuaObject,
  valueList,
  type LuaTypeName,
  type LuaValue,
  type Tracer,
} from "../values/value.ts";

/** An active call. The object is reused by the next call at the same depth. */
export class Frame {
  callee = NO_FUNCTION;
  /** The stack index of the function, and of its results. */
  at = 0;
  /** The stack index of the first argument or register. */
  base = 0;
  /** The first free stack index. */
  top = 0;
  /** The current instruction, saved before anything that can fail or call. */
  pc = 0;
  /** How many results the caller wants, -1 for all. */
  wanted = 0;
  /** The number of arguments for `...`, which are below `base`. */
  extraCount = 0;
  /** The number of tail calls that reused this frame. */
  tailCalls = 0;
  /** What a library function had allocated before it called the next frame. */
  nativeBytes = 0;
}

export type ThreadStatus = "suspended" | "running" | "normal" | "dead";

const NO_FUNCTION = nativeFunction(() => NOTHING);
/** The stack slots and frames kept between scripts. */
const KEPT_STACK_SLOTS = 256;
const KEPT_FRAMES = 32;
const FRAME_BYTES = 100;
const THREAD_BYTES = 500;

/** The stack of a script, or of a coroutine in it. */
export class LuaThread extends LuaObject {
  readonly stack: LuaValue[] = valueList();
  readonly frames: Frame[] = [new Frame()];
  /** The index of the current frame. Frame 0 is a placeholder. */
  depth = 0;
  /** The end of a variable number of values. */
  top = 0;
  status: ThreadStatus = "suspended";
  /** The values of a `yield` in progress. */
  yielded: readonly LuaValue[] | null = null;
  /** The nested call depth at the last resume. It can yield only at that depth. */
  resumedAt = 0;
  /**
   * Set this to the end of any values above the current frame, such as the arguments of a call, while memory is charged.
   * A collection would otherwise clear them.
   */
  pendingTop = 0;
  /** The highest `end` reserved since `reset`. */
  #used = 0;
  /** Open upvalues, sorted by stack index. */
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

  /** Ensures that all slots below `end` exist. */
  reserve(end: number): void {
    const { stack } = this;
    if (end > this.#used) this.#used = end;
    if (stack.length >= end) return;
    this.#spendOnGrowth((end - stack.length) * PLACE_BYTES);
    while (stack.length < end) stack.push(undefined);
  }

  frameAt(depth: number): Frame {
    const { frames } = this;
    if (depth === frames.length && depth < FRAMES_MAX) {
      this.#spendOnGrowth(FRAME_BYTES);
      frames.push(new Frame());
    }
    return frames[depth];
  }

  #spendOnGrowth(bytes: number): void {
    this.pendingTop = this.stack.length;
    spendBytes(bytes);
    this.pendingTop = 0;
  }

  /** Also clears what finished calls have left behind, so that V8 can free it. */
  trace(tracer: Tracer): void {
    const { stack, frames } = this;
    tracer.addObject(THREAD_BYTES + stack.length * PLACE_BYTES + frames.length * FRAME_BYTES);
    const isDead = this.status === "dead";
    const depth = isDead ? 0 : this.depth;
    // A coroutine that has not started has only its function.
    const top = isDead ? 0 : Math.max(frames[depth].top, this.pendingTop, 1);
    stack.fill(undefined, top);
    tracer.reachValues(stack, top);
    for (let at = 1; at < frames.length; at++) {
      const frame = frames[at];
      if (at > depth) frame.callee = NO_FUNCTION;
      else if (frame.callee.prototype === null) tracer.addBytes(frame.nativeBytes);
    }
  }

  /** Creates a closure inside `outer`, whose registers begin at `base`. */
  closure(prototype: Prototype, outer: LuaFunction, base: number): LuaFunction {
    const { openCount } = this;
    const { captures } = prototype;
    // oxlint-disable-next-line unicorn/no-new-array -- see `nils`
    const upvalues = new Array<Upvalue>(captures.length);
    for (let at = 0; at < captures.length; at++) {
      const source = captures[at];
      upvalues[at] = source < 0 ? outer.upvalues[~source] : this.#share(base + source);
    }
    if (meter.countsClosures) {
      const shared = this.openCount - openCount;
      spendBytes(CLOSURE_BYTES + upvalues.length * PLACE_BYTES + shared * UPVALUE_BYTES);
    }
    return new LuaFunction(prototype, upvalues, null);
  }

  #share(index: number): Upvalue {
    const open = this.#open;
    let at = 0;
    for (let end = open.length; at < end;) {
      const middle = (at + end) >>> 1;
      if (open[middle].index < index) at = middle + 1;
      else end = middle;
    }
    if (at < open.length && open[at].index === index) return open[at];
    const upvalue = new Upvalue(this.stack, index, this);
    for (let to = open.push(upvalue) - 1; to > at; to--) open[to] = open[to - 1];
    open[at] = upvalue;
    return upvalue;
  }

  /** Charges for the calls above `depth` that an error aborts, whose instructions may not have been counted. */
  spendLostSteps(depth: number): void {
    for (let at = this.depth; at > depth; at--) {
      const { callee, pc } = this.frames[at];
      spendWork(callee.prototype === null ? 1 : 1 + pc);
    }
  }

  /** Closes the upvalues at or above `from`. */
  close(from: number): void {
    const open = this.#open;
    while (open.length > 0 && open[open.length - 1].index >= from) {
      const upvalue = open.pop()!;
      upvalue.slots = [upvalue.slots[upvalue.index]];
      upvalue.index = 0;
      upvalue.thread = null;
    }
  }

  /** Clears the stack and restores its initial size, so that every script pays the same for growing it. */
  reset(): void {
    this.close(0);
    this.depth = 0;
    this.pendingTop = 0;
    const { stack, frames } = this;
    if (stack.length > KEPT_STACK_SLOTS) stack.length = KEPT_STACK_SLOTS;
    for (let at = Math.min(this.#used, stack.length) - 1; at >= 0; at--) stack[at] = undefined;
    this.#used = 0;
    while (stack.length < KEPT_STACK_SLOTS) stack.push(undefined);
    if (frames.length > KEPT_FRAMES) frames.length = KEPT_FRAMES;
    while (frames.length < KEPT_FRAMES) frames.push(new Frame());
  }
}
