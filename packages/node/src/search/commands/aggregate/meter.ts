/** Charges a pipeline to the request budget: all its work, and the most memory that it holds at once. */
import type { BudgetView } from "../../../engine/commands/views/budget-view.ts";

/** Work is charged in steps of this size, because a charge costs more than an operator. */
const CHARGE_STEP_NS = 100_000;

/** Every method may throw `OverBudget`. */
export class Meter {
  /** The sums of all calls of `work` and `allocate`. */
  workNs = 0;
  allocatedBytes = 0;
  readonly #budget: BudgetView | undefined;
  #unchargedNs = 0;
  #heldBytes = 0;
  #rowBytes = 0;
  #chargedBytes = 0;

  constructor(budget: BudgetView | undefined) {
    this.#budget = budget;
  }

  work(ns: number): void {
    this.workNs += ns;
    this.#unchargedNs += ns;
    if (this.#unchargedNs < CHARGE_STEP_NS) return;
    this.#budget?.require(this.#unchargedNs, 0);
    this.#unchargedNs = 0;
  }

  /** Counts memory that outlives the current row. A negative amount releases it. */
  hold(bytes: number): void {
    this.#heldBytes += bytes;
    this.#chargePeak();
  }

  /** Counts memory that is garbage after the current row, and the work of filling it. */
  allocate(bytes: number): void {
    this.allocatedBytes += bytes;
    this.#rowBytes += bytes;
    this.#chargePeak();
    this.work(bytes);
  }

  endRow(): void {
    this.#rowBytes = 0;
  }

  #chargePeak(): void {
    const bytes = this.#heldBytes + this.#rowBytes - this.#chargedBytes;
    if (bytes <= 0) return;
    this.#budget?.require(0, bytes);
    this.#chargedBytes += bytes;
  }
}
