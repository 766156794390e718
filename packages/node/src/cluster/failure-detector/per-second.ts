/** Allows so many things a second. */
export class PerSecond {
  readonly #max: number;
  #second = -1;
  #count = 0;

  constructor(max: number) {
    this.#max = max;
  }

  /** When it allows as many again. */
  get nextSecondMs(): number {
    return (this.#second + 1) * 1000;
  }

  take(nowMs: number): boolean {
    const second = Math.floor(nowMs / 1000);
    if (second !== this.#second) {
      this.#second = second;
      this.#count = 0;
    }
    this.#count += 1;
    return this.#count <= this.#max;
  }
}
