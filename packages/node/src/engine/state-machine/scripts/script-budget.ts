/** Connects the interpreter's meter to the budget of the request, so that Lua code and the commands that it calls share one allowance. */
import { SCRIPT_STEPS_MAX } from "../../commands/setting-declarations.ts";
import type { BudgetView, OverBudget } from "../../commands/views/budget-view.ts";
import { compiledBytes, LuaError, type LuaRuntime, type LuaValue } from "../../lua/index.ts";
import { Collection } from "../../lua/values/collection.ts";
import { meter, limitError, type MeterBudget } from "../../lua/values/meter.ts";
import { Budget, LASTING_GARBAGE_BYTES_MIN, MARGIN_BYTES_MIN } from "../budget/budget.ts";

/** The work of one step of the interpreter. */
const STEP_NS = 30;
const COMPILE_NS_PER_BYTE = 250;
/** The work of filling fresh memory. Steps omit it, so it is charged when the memory is refunded. */
const GARBAGE_NS_PER_BYTE = 0.5;
/** The work of V8's own collection, which garbage may trigger. */
const DISCARD_NS_PER_BYTE = 2;
const DISCARD_NS_MAX = 30e6;
/** A collection must leave this share of what it has visited free. Otherwise a full script would do little but collect. */
const FREE_SHARE_MIN = 1 / 8;

/** Charges the compilation of code that the cluster will keep in `bytes` of memory. */
export function chargeCode(
  budget: BudgetView | undefined,
  text: string,
  bytes: number = compiledBytes(text),
): void {
  budget?.requireCode(20_000 + text.length * COMPILE_NS_PER_BYTE, bytes);
}

/** Converts a budget refusal into a Lua error that the script cannot catch. */
export function scriptAbort({ limit, message }: OverBudget): LuaError {
  return new LuaError(
    `the script has reached its limit (${limit}) and was ended (${message})`,
    "stop",
  );
}

/** The owners of a script's memory. */
export interface ScriptHeap {
  readonly runtime: LuaRuntime;
  /** Has the buffer for the arguments of the script's commands. */
  readonly commands: { readonly bufferBytes: number };
}

export class ScriptBudget implements MeterBudget {
  readonly budget: Budget;
  /** What the meter showed when the budget was last charged. */
  #workLeft = 0;
  #bytesLeft = 0;
  #usedBytes = 0;
  /** Null while garbage counts against the limit. */
  #heap: ScriptHeap | null = null;
  /** The script has not run since the last collection. */
  #isCollected = false;
  #hasCollectedTooLong = false;

  constructor(budget: Budget) {
    this.budget = budget;
  }

  /** Null if the cluster's feature level predates request budgets. */
  static of(budget: BudgetView | undefined): ScriptBudget | null {
    return budget instanceof Budget ? new ScriptBudget(budget) : null;
  }

  /** Call it inside `LuaRuntime.call`, before the script starts. */
  start(): void {
    this.budget.beginScript();
    meter.budget = this;
    meter.countsWork = true;
    if (meter.stepsLeft >= SCRIPT_STEPS_MAX) meter.stepsLeft = Number.MAX_SAFE_INTEGER;
    this.resume();
  }

  /** From now on, only what the script holds counts against its limit. */
  refundGarbage(heap: ScriptHeap): void {
    this.#heap = heap;
    meter.collects = true;
    this.budget.collector = this;
  }

  /** Collects for a command that the script has called. */
  collect(): void {
    this.#collect(null);
  }

  /** Sets the interpreter's meter to the work and memory that the request has left. */
  resume(): void {
    meter.workLeft = this.#workLeft = this.budget.workLeftNs / STEP_NS;
    const bytesLeft = this.budget.memoryLeftBytes;
    meter.bytesLeftAtNative += bytesLeft - meter.bytesLeft;
    meter.bytesLeft = this.#bytesLeft = bytesLeft;
    this.#isCollected = false;
  }

  /** Charges what the interpreter has used since `resume`. */
  pause(): void {
    this.budget.spendInScript(
      (this.#workLeft - meter.workLeft) * STEP_NS,
      this.#bytesLeft - meter.bytesLeft,
    );
    this.#usedBytes = this.usedBytes();
    this.#workLeft = meter.workLeft;
    this.#bytesLeft = meter.bytesLeft;
  }

  usedBytes(): number {
    return this.#usedBytes + this.#bytesLeft - meter.bytesLeft;
  }

  reclaim(bytes: number): boolean {
    this.pause();
    // A command may have collected since the meter was set.
    this.resume();
    if (meter.bytesLeft < 0) this.#collect(bytes);
    this.resume();
    return meter.bytesLeft >= 0;
  }

  /** Collects for the result of a script that has ended. */
  keepOnly(result: LuaValue): void {
    this.#isCollected = false;
    this.#collect(null, result);
  }

  /** Measures what the paused script holds, and refunds the rest. `LuaRuntime.trace` explains `chargedBytes`. */
  #collect(chargedBytes: number | null, result?: LuaValue): void {
    if (this.#heap === null || this.#isCollected) return;
    this.#isCollected = true;
    const { budget } = this;
    const { runtime, commands } = this.#heap;
    const usedBytes = this.#usedBytes;
    const workMax = budget.workLeftNs / STEP_NS;
    let replacedBytes = 0;
    // The originals of copied strings are discarded in a few batches, so that a collection never doubles the memory.
    const replaced = (bytes: number): void => {
      replacedBytes += bytes;
      if (replacedBytes < Math.max(usedBytes / 4, LASTING_GARBAGE_BYTES_MIN)) return;
      this.#discard(replacedBytes);
      replacedBytes = 0;
    };
    const collection = new Collection({ bytesMax: usedBytes, workMax, replaced });
    if (!runtime.trace(collection, chargedBytes)) return;
    collection.addBytes(commands.bufferBytes);
    const unvisitedBytes = collection.bytes;
    collection.reachValues([runtime.globals.get("KEYS"), runtime.globals.get("ARGV"), result]);
    const isComplete = collection.finish();
    budget.workNs += collection.work * STEP_NS;
    this.#hasCollectedTooLong = collection.work > workMax;
    const garbageBytes = usedBytes - collection.bytes;
    const freeBytesMin = (collection.bytes - unvisitedBytes) * FREE_SHARE_MIN;
    if (!isComplete || budget.memoryLeftBytes + garbageBytes < freeBytesMin) return;
    budget.workNs += garbageBytes * GARBAGE_NS_PER_BYTE;
    budget.refundScript(garbageBytes);
    this.#usedBytes -= garbageBytes;
    this.#discard(garbageBytes + replacedBytes);
  }

  #discard(bytes: number): void {
    this.budget.workNs += Math.min(bytes * DISCARD_NS_PER_BYTE, DISCARD_NS_MAX);
    this.budget.discard(bytes);
  }

  outOfWork(): LuaError {
    this.pause();
    return scriptAbort(this.budget.workRefusal(0));
  }

  /** `bytes` are needed beyond what has been charged. */
  outOfMemory(bytes = 0): LuaError {
    if (this.#hasCollectedTooLong) return this.outOfWork();
    this.pause();
    return scriptAbort(this.budget.memoryRefusal(bytes));
  }

  stopped(): void {
    this.pause();
    this.budget.endScript();
  }
}

/**
 * What the top-level code of a new library may allocate. It fits into the margin between `maxmemory` and the memory
 * ceiling, because any node may have to run that code again.
 */
const LOAD_BYTES_MAX = MARGIN_BYTES_MIN;
const LOAD_WORK_MAX = 50_000_000;
const AMPLE = 2 ** 50;

/**
 * Measures the top-level code of a library. A node that started from a snapshot runs that code when the others do not, so it cannot run
 * on the budget of a request. It has fixed limits the first time and none afterwards.
 */
export class LoadMeter implements MeterBudget {
  workNs = 0;
  bytes = 0;
  readonly #workMax: number;
  readonly #bytesMax: number;

  constructor(isFirst: boolean) {
    this.#workMax = isFirst ? LOAD_WORK_MAX : AMPLE;
    this.#bytesMax = isFirst ? LOAD_BYTES_MAX : AMPLE;
  }

  start(): void {
    meter.budget = this;
    meter.countsWork = true;
    meter.countsClosures = true;
    meter.workLeft = this.#workMax;
    meter.bytesLeft = this.#bytesMax;
  }

  usedBytes(): number {
    return this.#bytesMax - Math.max(meter.bytesLeft, 0);
  }

  reclaim(): boolean {
    return false;
  }

  outOfWork(): LuaError {
    return limitError("interpreter steps");
  }

  outOfMemory(): LuaError {
    return limitError("lua-memory-limit");
  }

  stopped(): void {
    this.workNs = (this.#workMax - Math.max(meter.workLeft, 0)) * STEP_NS;
    this.bytes = this.usedBytes();
  }
}
