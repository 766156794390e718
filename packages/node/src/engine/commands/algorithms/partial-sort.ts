/**
 * Puts only a part of a list in order: the quicksort of Bentley and McIlroy ("Engineering a sort function", 1993), which leaves out
 * what the part does not touch. Redis sorts so where a limit is given, and which of several equal elements come first follows from
 * it.
 */
export type Compare<Item> = (left: Item, right: Item) => number;

/** Up to here elements are inserted one by one. */
const INSERTED_MAX = 6;
/** Above these the middle one of three, or of three times three, divides the list. */
const SINGLE_MAX = 7;
const TRIPLE_MAX = 40;

/** Elements from `from` to before `to` are then where they would be if all were sorted. */
export function partialSort<Item>(
  items: Item[],
  compare: Compare<Item>,
  part: { readonly from: number; readonly to: number },
): void {
  new PartialSort(items, compare, part).sort(0, items.length);
}

class PartialSort<Item> {
  readonly #items: Item[];
  readonly #compare: Compare<Item>;
  readonly #part: { readonly from: number; readonly to: number };

  constructor(
    items: Item[],
    compare: Compare<Item>,
    part: { readonly from: number; readonly to: number },
  ) {
    this.#items = items;
    this.#compare = compare;
    this.#part = part;
  }

  /** The smaller side by recursion, the larger in the next turn: no list can make the stack deep. */
  sort(first: number, behind: number): void {
    let start = first;
    let end = behind;
    while (start < this.#part.to && end > this.#part.from) {
      if (end - start <= INSERTED_MAX) return this.#insertEach(start, end);
      this.#swap(start, this.#divider(start, end));
      const { below, above } = this.#divide(start, end);
      if (below < above) {
        this.sort(start, start + below);
        start = end - above;
      } else {
        this.sort(end - above, end);
        end = start + below;
      }
    }
  }

  /** Moves what is less than the first element to the start and what is greater to the end; returns how many these are. */
  #divide(start: number, end: number): { readonly below: number; readonly above: number } {
    // Equal elements are gathered at both ends, and then go to the middle.
    let equalBelow = start + 1;
    let low = start + 1;
    let high = end - 1;
    let equalAbove = end - 1;
    for (;;) {
      for (let order; low <= high && (order = this.#order(low, start)) <= 0; low++) {
        if (order === 0) this.#swap(equalBelow++, low);
      }
      for (let order; low <= high && (order = this.#order(high, start)) >= 0; high--) {
        if (order === 0) this.#swap(high, equalAbove--);
      }
      if (low > high) break;
      this.#swap(low++, high--);
    }
    const below = low - equalBelow;
    const above = equalAbove - high;
    this.#swapRows(start, low, Math.min(equalBelow - start, below));
    this.#swapRows(low, end, Math.min(above, end - equalAbove - 1));
    return { below, above };
  }

  /** Exchanges the first elements from `start` with the last before `end`. */
  #swapRows(start: number, end: number, count: number): void {
    for (let place = 0; place < count; place++) this.#swap(start + place, end - count + place);
  }

  #insertEach(start: number, end: number): void {
    for (let next = start + 1; next < end; next++) {
      for (let at = next; at > start && this.#order(at - 1, at) > 0; at--) this.#swap(at, at - 1);
    }
  }

  #divider(start: number, end: number): number {
    const count = end - start;
    const middle = start + Math.floor(count / 2);
    if (count <= SINGLE_MAX) return middle;
    if (count <= TRIPLE_MAX) return this.#median(start, middle, end - 1);
    const step = Math.floor(count / 8);
    return this.#median(
      this.#median(start, start + step, start + 2 * step),
      this.#median(middle - step, middle, middle + step),
      this.#median(end - 1 - 2 * step, end - 1 - step, end - 1),
    );
  }

  #median(first: number, second: number, third: number): number {
    if (this.#order(first, second) < 0) {
      if (this.#order(second, third) < 0) return second;
      return this.#order(first, third) < 0 ? third : first;
    }
    if (this.#order(second, third) > 0) return second;
    return this.#order(first, third) < 0 ? first : third;
  }

  #order(left: number, right: number): number {
    return this.#compare(this.#items[left], this.#items[right]);
  }

  #swap(left: number, right: number): void {
    const item = this.#items[left];
    this.#items[left] = this.#items[right]!;
    this.#items[right] = item;
  }
}
