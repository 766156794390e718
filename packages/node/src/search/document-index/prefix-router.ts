/**
 * Passes each key change only to the indexes that have a prefix of the key. It runs inside apply, and its time grows with the logarithm
 * of the number of prefixes.
 */
import type { KeyEvent } from "../../engine/commands/key-event.ts";
import type { KeyEvents, KeyListener } from "../follower/key-follower.ts";
import { comparePrefix } from "../../engine/search/terms.ts";

interface Route {
  readonly prefix: string;
  readonly listeners: readonly KeyListener[];
  /** The route of the longest other prefix that this one starts with. */
  readonly parent: Route | null;
}

export class PrefixRouter implements KeyListener {
  readonly #source: KeyEvents;
  readonly #prefixes = new Map<KeyListener, readonly string[]>();
  /** Sorted by prefix. Null after a listener has come or gone. */
  #routes: readonly Route[] | null = null;

  constructor(source: KeyEvents) {
    this.#source = source;
  }

  /** Returns the events of the keys with these prefixes. A key with several of them is reported several times. */
  eventsOf(prefixes: readonly string[]): KeyEvents {
    return {
      listen: (listener) => {
        this.#prefixes.set(listener, prefixes);
        this.#routes = null;
        this.#source.listen(this);
      },
      leave: (listener) => {
        this.#prefixes.delete(listener);
        this.#routes = null;
        if (this.#prefixes.size === 0) this.#source.leave(this);
      },
    };
  }

  keyChanged(): void {
    // `keyEvent` follows, which is all that indexes use.
  }

  keyEvent(
    buffer: Uint8Array,
    start: number,
    end: number,
    kind: KeyEvent,
    event: string,
    database: number,
  ): void {
    const routes = (this.#routes ??= this.#sortedRoutes());
    let low = 0;
    for (let high = routes.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (comparePrefix(routes[middle].prefix, buffer, start, end) <= 0) low = middle + 1;
      else high = middle;
    }
    // Every prefix of the key is also a prefix of the last route that does not sort after the key.
    for (let route = low === 0 ? null : routes[low - 1]; route !== null; route = route.parent) {
      if (comparePrefix(route.prefix, buffer, start, end) !== 0) continue;
      for (const listener of route.listeners)
        listener.keyEvent(buffer, start, end, kind, event, database);
    }
  }

  allChanged(database: number | null): void {
    for (const listener of this.#prefixes.keys()) listener.allChanged(database);
  }

  stateReplaced(): void {
    for (const listener of this.#prefixes.keys()) listener.stateReplaced();
  }

  #sortedRoutes(): Route[] {
    const pairs = [...this.#prefixes].flatMap(([listener, prefixes]) =>
      prefixes.map((prefix) => ({ prefix, listener })),
    );
    const groups = Map.groupBy(pairs, ({ prefix }) => prefix);
    const routes: Route[] = [];
    for (const prefix of [...groups.keys()].sort()) {
      let parent = routes.at(-1) ?? null;
      while (parent !== null && !prefix.startsWith(parent.prefix)) parent = parent.parent;
      routes.push({
        prefix,
        listeners: groups.get(prefix)!.map(({ listener }) => listener),
        parent,
      });
    }
    return routes;
  }
}
