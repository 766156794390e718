/**
 * Whose vector is in which row of a graph. Vectors with the same codes share a row: they would link to each other only, and
 * nobody would find the way out of such a crowd or into it.
 */
import type { GraphRows } from "./graph-rows.ts";
import { IdTable } from "./id-table.ts";

export class GraphIds {
  readonly #rows: GraphRows;
  readonly #slots = new IdTable();
  /** Ids besides that in the row. */
  readonly #others = new Map<number, Set<number>>();

  constructor(rows: GraphRows) {
    this.#rows = rows;
  }

  get size(): number {
    return this.#slots.size;
  }

  get usedBytes(): number {
    return this.#slots.usedBytes;
  }

  /** For the id that the row was made with. */
  begin(id: number, slot: number): void {
    this.#slots.set(id, slot);
  }

  join(id: number, slot: number): void {
    this.#slots.set(id, slot);
    const others = this.#others.get(slot);
    if (others === undefined) this.#others.set(slot, new Set([id]));
    else others.add(id);
  }

  /** `NOWHERE` for an id that is not there. */
  slotOf(id: number): number {
    return this.#slots.get(id);
  }

  /** True: the row has no id any more. */
  leave(id: number, slot: number): boolean {
    this.#slots.delete(id);
    const others = this.#others.get(slot);
    if (others === undefined) return true;
    if (this.#rows.idOf(slot) === id) {
      const [heir] = others;
      this.#rows.setId(slot, heir);
      others.delete(heir);
    } else {
      others.delete(id);
    }
    if (others.size === 0) this.#others.delete(slot);
    return false;
  }

  each(slot: number, meet: (id: number) => void): void {
    meet(this.#rows.idOf(slot));
    this.#others.get(slot)?.forEach(meet);
  }
}
