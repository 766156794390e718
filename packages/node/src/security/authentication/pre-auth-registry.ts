/**
 * Limits the number and lifetime of unauthenticated connections, so that they cannot use up the slots of legitimate clients.
 * Local clients have the same deadline but use no slot, so that an administrator can connect even when all slots are taken.
 */
import type { ClientOrigin } from "../client/client-view.ts";
import { addressGroup, isLocalOrigin } from "./client-origin.ts";

export interface PreAuthLimits {
  /** unauthenticated-clients-max */
  readonly clientsMax: number;
  /** unauthenticated-clients-per-address-max */
  readonly clientsPerAddressMax: number;
  /** auth-timeout-ms, 0 = none */
  readonly timeoutMs: number;
}

/** A client's location. `address` has no port and is null for a Unix socket. */
export interface ClientPlace {
  readonly origin: ClientOrigin;
  readonly address: string | null;
}

interface PendingClient {
  /** The address group, or null for a local client, which uses no slot. */
  readonly group: string | null;
  /** Time already counted toward the deadline, excluding password checks. */
  usedMs: number;
  /** The start of the current counted period, or null during a password check. */
  sinceMs: number | null;
}

export class PreAuthRegistry {
  readonly #limits: () => PreAuthLimits;
  readonly #unauthenticated = new Map<number, PendingClient>();
  readonly #perGroup = new Map<string, number>();
  #placesTaken = 0;

  /** `limits` is called on every use, so that changed settings apply immediately. */
  constructor(limits: () => PreAuthLimits) {
    this.#limits = limits;
  }

  /** Connections that are not logged in. */
  get count(): number {
    return this.#unauthenticated.size;
  }

  /** Returns the limit that a new connection from `place` would exceed, or null. */
  refusal(place: ClientPlace): "total" | "address" | null {
    const group = groupOf(place);
    if (group === null) return null;
    const { clientsMax, clientsPerAddressMax } = this.#limits();
    if (this.#placesTaken >= clientsMax) return "total";
    return (this.#perGroup.get(group) ?? 0) >= clientsPerAddressMax ? "address" : null;
  }

  /** Registers a client that must log in: a new one, or one that lost its user (RESET, or a new password for the default user). */
  add(id: number, place: ClientPlace, nowMs: number): void {
    if (this.#unauthenticated.has(id)) return;
    const group = groupOf(place);
    this.#unauthenticated.set(id, { group, usedMs: 0, sinceMs: nowMs });
    if (group === null) return;
    this.#placesTaken++;
    this.#perGroup.set(group, (this.#perGroup.get(group) ?? 0) + 1);
  }

  /** Called when a client logs in or disconnects. */
  remove(id: number): void {
    const client = this.#unauthenticated.get(id);
    if (client === undefined) return;
    this.#unauthenticated.delete(id);
    const { group } = client;
    if (group === null) return;
    this.#placesTaken--;
    const left = (this.#perGroup.get(group) ?? 0) - 1;
    if (left > 0) this.#perGroup.set(group, left);
    else this.#perGroup.delete(group);
  }

  /** Pauses the deadline while the client's password is queued or being checked, because the node causes that delay. */
  beginCheck(id: number, nowMs: number): void {
    const client = this.#unauthenticated.get(id);
    if (client === undefined || client.sinceMs === null) return;
    client.usedMs += nowMs - client.sinceMs;
    client.sinceMs = null;
  }

  endCheck(id: number, nowMs: number): void {
    const client = this.#unauthenticated.get(id);
    if (client !== undefined && client.sinceMs === null) client.sinceMs = nowMs;
  }

  /** Returns the IDs of clients past their deadline. They stay registered until `remove`. */
  overdue(nowMs: number): number[] {
    const { timeoutMs } = this.#limits();
    if (timeoutMs === 0) return [];
    const overdue: number[] = [];
    for (const [id, { usedMs, sinceMs }] of this.#unauthenticated) {
      if (sinceMs !== null && usedMs + nowMs - sinceMs >= timeoutMs) overdue.push(id);
    }
    return overdue;
  }
}

function groupOf({ origin, address }: ClientPlace): string | null {
  return isLocalOrigin(origin) ? null : addressGroup(address);
}
