/**
 * The quicksort of Bentley and McIlroy ("Engineering a sort function", 1993), skipping partitions outside the requested
 * range. Redis uses it when a limit is given, and it determines the order of equal elements.
 */
export type Compare<Item> = (left: Item, right: Item) => number;

/** Ranges up to this length use insertion sort. */
const INSERTED_MAX = 6;
/** Above these lengths, the pivot is the median of three elements, or the median of three such medians. */
const SINGLE_MAX = 7;
const TRIPLE_MAX = 40;

/** Afterwards, the elements in `[from, to)` are at their sorted positions. */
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

  /** Recurses into the smaller side and loops over the larger one, which bounds the stack depth. */
  sort(first: number, behind: number): void {
    let start = first;
    let end = behind;
    while (start < this.#part.to && end > this.#part.from) {
      if (end - start <= INSERTED_MAX) return this.#insertEach(start, end);
      this.#swap(start, this.#pivot(start, end));
      const { below, above } = this.#partition(start, end);
      if (below < above) {
        this.sort(start, start + below);
        start = end - above;
      } else {
        this.sort(end - above, end);
        end = start + below;
      }
    }
  }

  /** Partitions around the first element. Returns the number of smaller and of greater elements. */
  #partition(start: number, end: number): { readonly below: number; readonly above: number } {
    // Elements equal to the pivot collect at both ends, and move to the middle afterwards.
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

  /** Swaps the first `count` elements of `[start, end)` with the last `count`. */
  #swapRows(start: number, end: number, count: number): void {
    for (let place = 0; place < count; place++) this.#swap(start + place, end - count + place);
  }

  #insertEach(start: number, end: number): void {
    for (let next = start + 1; next < end; next++) {
      for (let at = next; at > start && this.#order(at - 1, at) > 0; at--) this.#swap(at, at - 1);
    }
  }

  #pivot(start: number, end: number): number {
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
