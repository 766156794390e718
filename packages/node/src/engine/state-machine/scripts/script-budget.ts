/** Connects the interpreter's meter to the budget of the request, so that Lua code and the commands that it calls share one allowance. */
import { SCRIPT_STEPS_MAX } from "../../commands/agreed-settings.ts";
import type { BudgetView, OverBudget } from "../../commands/views/budget-view.ts";
import { compiledBytes, LuaError } from "../../lua/index.ts";
import { meter, type MeterBudget } from "../../lua/values/meter.ts";
import { Budget } from "../budget/budget.ts";
import { limitError } from "../../lua/values/errors.ts";
import { MARGIN_BYTES_MIN } from "../budget/memory-ceiling.ts";

/** The work of one step of the interpreter. */
const STEP_NS = 30;
const COMPILE_NS_PER_BYTE = 250;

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

export class ScriptBudget implements MeterBudget {
  readonly budget: Budget;
  /** What the meter showed when the budget was last charged. */
  #workLeft = 0;
  #bytesLeft = 0;
  #usedBytes = 0;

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

  /** Sets the interpreter's meter to the work and memory that the request has left. */
  resume(): void {
    meter.workLeft = this.#workLeft = this.budget.workLeftNs / STEP_NS;
    meter.bytesLeft = this.#bytesLeft = this.budget.memoryLeftBytes;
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

  outOfWork(): LuaError {
    this.pause();
    return scriptAbort(this.budget.workRefusal(0));
  }

  outOfMemory(): LuaError {
    this.pause();
    return scriptAbort(this.budget.memoryRefusal(0));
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

  outOfWork(): LuaError {
    return limitError("lua-step-limit");
  }

  outOfMemory(): LuaError {
    return limitError("lua-memory-limit");
  }

  stopped(): void {
    this.workNs = (this.#workMax - Math.max(meter.workLeft, 0)) * STEP_NS;
    this.bytes = this.usedBytes();
  }
}
