/**
 * Connection slots beyond `maxclients` (`maxclients-reserved`), so that an administrator can connect when all others are taken:
 *
 *   connects --runs an @admin command--> keeps its slot
 *      '--another client arrives and no slot is free--> evicted, oldest first
 *
 * Neither unauthenticated clients nor an application's idle connections can therefore hold the slots permanently. Local and remote
 * clients have separate pools of equal size, so that a flood from the network cannot lock out a local administrator.
 */
import type { ClientOrigin } from "../client/client-view.ts";
import { isLocalOrigin } from "./client-origin.ts";
import { FixedWindowCounter } from "../../platform/os/fixed-window-counter.ts";

/** An occupied slot. */
interface Place {
  /** The client has run an @admin command. */
  isProven: boolean;
  /** The client's password is being checked. It is not evicted meanwhile, because the node causes that delay. */
  isChecked: boolean;
}

/** Keyed by client ID, oldest first. */
type Places = Map<number, Place>;

export class ReservedSlots {
  readonly #placesMax: () => number;
  readonly #fromHere: Places = new Map();
  readonly #fromElsewhere: Places = new Map();
  /** Counts the handshakes of remote clients in the current second. */
  readonly #handshakes = new FixedWindowCounter();

  /** `placesMax` is called on every use, so that a changed setting applies immediately. */
  constructor(placesMax: () => number) {
    this.#placesMax = placesMax;
  }

  /** The number of occupied slots. */
  get count(): number {
    return this.#fromHere.size + this.#fromElsewhere.size;
  }

  /** Whether a new client from `origin` can get a slot, either a free one or by eviction. */
  hasRoom(origin: ClientOrigin): boolean {
    const places = this.#placesFrom(origin);
    const placesMax = this.#placesMax();
    return places.size < placesMax || (placesMax > 0 && slotToEvict(places) !== null);
  }

  /**
   * Whether a client may start a TLS handshake to get a slot. Each handshake costs a signature, and refused applications reconnect
   * immediately, so remote clients are limited to one handshake per slot per second.
   */
  mayShakeHands(origin: ClientOrigin, nowMs: number): boolean {
    if (!this.hasRoom(origin)) return false;
    if (isLocalOrigin(origin)) return true;
    return this.#handshakes.take(this.#placesMax(), nowMs);
  }

  /** Assigns a slot to `id`; `hasRoom` must be true. Returns the ID of the client that the caller must evict, or null. */
  take(id: number, origin: ClientOrigin): number | null {
    const places = this.#placesFrom(origin);
    const leaving = places.size < this.#placesMax() ? null : slotToEvict(places);
    if (leaving !== null) places.delete(leaving);
    places.set(id, { isProven: false, isChecked: false });
    return leaving;
  }

  /** Called when the client has run an @admin command. */
  prove(id: number): void {
    const place = this.#of(id);
    if (place !== undefined) place.isProven = true;
  }

  /** Called at the start and end of the client's password check. */
  checking(id: number, begins: boolean): void {
    const place = this.#of(id);
    if (place !== undefined) place.isChecked = begins;
  }

  /** Called when the client disconnects or moves to an ordinary slot. */
  leave(id: number): void {
    if (!this.#fromHere.delete(id)) this.#fromElsewhere.delete(id);
  }

  /** Returns the ID of the client that gets the next ordinary slot, or null. */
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

function slotToEvict(places: Places): number | null {
  for (const [id, { isProven, isChecked }] of places) if (!isProven && !isChecked) return id;
  return null;
}
