/** Reads count their hits and misses where INFO and CONFIG RESETSTAT find them. */
import type { LookupCounters } from "../../engine/commands/command.ts";
import type { ServerCounters } from "./statistics.ts";
import type { KeyspaceEvents } from "../pubsub/keyspace-events.ts";

export class KeyspaceLookups implements LookupCounters {
  readonly #counters: ServerCounters;

  readonly #events: Pick<KeyspaceEvents, "keyMissed">;

  constructor(counters: ServerCounters, events: Pick<KeyspaceEvents, "keyMissed">) {
    this.#counters = counters;
    this.#events = events;
  }

  missed(buffer: Uint8Array, start: number, end: number, database: number): void {
    this.#events.keyMissed(buffer, start, end, database);
  }

  get hits(): number {
    return this.#counters.keyspaceHits;
  }

  set hits(value: number) {
    this.#counters.keyspaceHits = value;
  }

  get misses(): number {
    return this.#counters.keyspaceMisses;
  }

  set misses(value: number) {
    this.#counters.keyspaceMisses = value;
  }
}
