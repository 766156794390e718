/** Broadcast tracking (BCAST): the clients of each prefix, and the keys changed since their last invalidation. */
import { NameMap } from "../../engine/commands/registry/name-map.ts";
import type { ClientView } from "../../security/client/client-view.ts";
import { Invalidation } from "./invalidation.ts";

interface Prefix {
  readonly text: string;
  readonly clients: Set<ClientView>;
  /** Each changed key with its last writer; null if that is not a client of this node. */
  readonly changed: NameMap<ClientView | null>;
}

export class Prefixes {
  /** By length, then by text. Even thousands of prefixes have few lengths, and a key needs one lookup per length. */
  readonly #byLength = new Map<number, NameMap<Prefix>>();
  #count = 0;
  #withChanges: Prefix[] = [];
  #dueMessages = 0;

  get count(): number {
    return this.#count;
  }

  /** Roughly how many messages `notify` would send. */
  get dueMessages(): number {
    return this.#dueMessages;
  }

  add(client: ClientView, text: string): void {
    const prefixes = this.#byLength.get(text.length) ?? new NameMap<Prefix>();
    this.#byLength.set(text.length, prefixes);
    let prefix = prefixes.get(text);
    if (prefix === undefined) {
      prefix = { text, clients: new Set(), changed: new NameMap() };
      prefixes.set(text, prefix);
      this.#count++;
    }
    prefix.clients.add(client);
  }

  remove(client: ClientView, texts: readonly string[]): void {
    for (const text of texts) {
      const prefixes = this.#byLength.get(text.length);
      const clients = prefixes?.get(text)?.clients;
      clients?.delete(client);
      if (prefixes === undefined || clients?.size !== 0) continue;
      prefixes.delete(text);
      this.#count--;
      if (prefixes.size === 0) this.#byLength.delete(text.length);
    }
  }

  changed(key: string, writer: ClientView | null): void {
    for (const [length, prefixes] of this.#byLength) {
      const prefix = length > key.length ? undefined : prefixes.get(key.slice(0, length));
      if (prefix === undefined) continue;
      if (prefix.changed.size === 0) {
        this.#withChanges.push(prefix);
        this.#dueMessages += prefix.clients.size;
      }
      prefix.changed.set(key, writer);
    }
  }

  /** Passes each client's pending invalidations to the callback, and clears them. */
  notify(notify: (client: ClientView, invalidation: Invalidation) => void): void {
    if (this.#withChanges.length === 0) return;
    this.#dueMessages = 0;
    const prefixes = this.#withChanges.toSorted((one, other) => (one.text < other.text ? -1 : 1));
    this.#withChanges = [];
    for (const { clients, changed } of prefixes) {
      const keys = [...changed].toSorted(([one], [other]) => (one < other ? -1 : 1));
      const writers = new Set(changed.values());
      changed.clear();
      const all = new Invalidation(keys.map(([key]) => key));
      for (const client of clients) {
        if (client.tracking?.isNoLoop !== true || !writers.has(client)) {
          notify(client, all);
          continue;
        }
        const ofOthers = keys.filter(([, writer]) => writer !== client).map(([key]) => key);
        if (ofOthers.length > 0) notify(client, new Invalidation(ofOthers));
      }
    }
  }
}
