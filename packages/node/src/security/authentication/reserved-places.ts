/**
 * Places beyond maxclients (maxclients-reserved), so that an administrator gets in when all others are taken:
 *
 *   comes in --a command of the category admin--> keeps its place
 *      '--somebody else comes and no place is free--> makes room, who has been there longest first
 *
 * So neither strangers nor a program's idle connections hold them for good. Clients on this machine and those from
 * elsewhere have as many each: no flood from the network keeps out who sits at the machine.
 */
import type { ClientOrigin } from "../../engine/commands/views/client-view.ts";
import { isLocalOrigin } from "./client-origin.ts";
import { FixedWindowCounter } from "../../platform/os/fixed-window-counter.ts";

/** One that is taken. */
interface Place {
  /** It has shown that it came to administer. */
  isProven: boolean;
  /** Its password is being checked, which takes as long as the node likes. */
  isChecked: boolean;
}

/** By the client's id; who has been there longest is first. */
type Places = Map<number, Place>;

export class ReservedPlaces {
  readonly #placesMax: () => number;
  readonly #fromHere: Places = new Map();
  readonly #fromElsewhere: Places = new Map();
  /** Handshakes of clients from elsewhere in this second. */
  readonly #handshakes = new FixedWindowCounter();

  /** `placesMax` is asked every time, so that a changed setting holds at once. */
  constructor(placesMax: () => number) {
    this.#placesMax = placesMax;
  }

  /** Places that are taken. */
  get count(): number {
    return this.#fromHere.size + this.#fromElsewhere.size;
  }

  /** Whether there is a place for a newcomer from there: a free one, or that of somebody who makes room. */
  hasRoom(origin: ClientOrigin): boolean {
    const places = this.#placesFrom(origin);
    const placesMax = this.#placesMax();
    return places.size < placesMax || (placesMax > 0 && whoMakesRoom(places) !== null);
  }

  /**
   * Whether a client from there may make a TLS handshake to get a place. Each costs this node a signature, and programs that
   * are sent away come again at once: from elsewhere as many a second are heard as there are places.
   */
  mayShakeHands(origin: ClientOrigin, nowMs: number): boolean {
    if (!this.hasRoom(origin)) return false;
    if (isLocalOrigin(origin)) return true;
    return this.#handshakes.take(this.#placesMax(), nowMs);
  }

  /** Gives `id` a place. Only where there is room; returns who has to go for it, or null. */
  take(id: number, origin: ClientOrigin): number | null {
    const places = this.#placesFrom(origin);
    const leaving = places.size < this.#placesMax() ? null : whoMakesRoom(places);
    if (leaving !== null) places.delete(leaving);
    places.set(id, { isProven: false, isChecked: false });
    return leaving;
  }

  /** The client has run a command of the category admin. */
  prove(id: number): void {
    const place = this.#of(id);
    if (place !== undefined) place.isProven = true;
  }

  /** The check of the client's password begins or has ended. */
  checking(id: number, begins: boolean): void {
    const place = this.#of(id);
    if (place !== undefined) place.isChecked = begins;
  }

  /** The client has left, or has an ordinary place now. */
  leave(id: number): void {
    if (!this.#fromHere.delete(id)) this.#fromElsewhere.delete(id);
  }

  /** Who gets an ordinary place next, or null. */
  next(): number | null {
    for (const id of this.#fromHere.keys()) return id;
    for (const id of this.#fromElsewhere.keys()) return id;
    return null;
  }

  #placesFrom(origin: ClientOrigin): Places {
    return isLocalOrigin(origin) ? this.#fromHere : this.#fromElsewhere;
  }

  #of(id: number): Place | undefined {
    return this.#fromHere.get(id) ?? this.#fromElsewhere.get(id);
  }
}

function whoMakesRoom(places: Places): number | null {
  for (const [id, { isProven, isChecked }] of places) if (!isProven && !isChecked) return id;
  return null;
}
