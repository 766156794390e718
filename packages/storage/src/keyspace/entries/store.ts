import { checkArena } from "./arena-check.ts";
import { Arena, type ArenaOptions } from "./arena.ts";
import type { StubOwner } from "./cold-stub.ts";
import { EntryStore } from "./entry-store.ts";
import { assertInvariant } from "./errors.ts";
import { HashIndex } from "./hash-index.ts";
import { VolatileTable } from "./volatile-table.ts";

/** All memory of a keyspace. `clear` replaces the whole store, so clearing takes constant time and a running snapshot keeps its data. */
export class Store {
  readonly entries: EntryStore;
  readonly index: HashIndex;
  readonly volatile: VolatileTable;

  constructor(options: ArenaOptions, stubs?: StubOwner) {
    this.entries = new EntryStore(new Arena(options), stubs);
    this.index = new HashIndex(this.entries);
    this.volatile = new VolatileTable(this.entries);
  }

  get usedBytes(): number {
    return this.entries.usedBytes + this.index.usedBytes + this.volatile.usedBytes;
  }

  /** `usedBytes` without fragmentation, so it decreases with every removed entry. */
  get dataBytes(): number {
    const { arena, external } = this.entries;
    return arena.blockBytes + external.usedBytes + this.index.usedBytes + this.volatile.usedBytes;
  }

  /** Throws if the index, the arena, the expiry table and the accounting are inconsistent. For tests. */
  checkInvariants(hashOf: (reference: number) => number): void {
    const references = this.index.checkInvariants(hashOf);
    const blocks = new Map<number, number>();
    const externalIds = new Set<number>();
    let idleBytes = 0;
    for (const reference of references) {
      idleBytes += this.entries.idleBytes(reference);
      assertInvariant(!blocks.has(reference), "two slots name one entry");
      blocks.set(reference, this.entries.blockContentBytes(reference));
      for (const id of this.entries.externalIds(reference)) {
        assertInvariant(!externalIds.has(id), "two entries share a long value");
        externalIds.add(id);
      }
    }
    checkArena(this.entries.arena.books(), blocks);
    this.entries.external.checkInvariants(externalIds);
    assertInvariant(idleBytes === this.entries.external.idleBytes, "spare capacity is miscounted");
    this.volatile.checkInvariants(references);
  }
}
