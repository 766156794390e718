/** Caches the resolved UDP addresses of members, so that sending a datagram needs no DNS lookup. */
import { isIP } from "node:net";
import type { NodeId } from "@ferrite/raft";
import { parseHostPort, type HostPort } from "../../config/host-port.ts";
import { LOOKUP_INTERVAL_MS } from "./limits.ts";

interface Entry {
  /** The host:port that the member announced. */
  readonly said: string;
  address: string | null;
  lookedUpMs: number;
}

export class AddressCache {
  readonly #lookup: (host: string) => Promise<string>;
  readonly #entries = new Map<NodeId, Entry>();

  constructor(lookup: (host: string) => Promise<string>) {
    this.#lookup = lookup;
  }

  /** Returns null until the name is resolved. `isSilent` triggers a new lookup, because the member's address may have changed. */
  find(member: NodeId, said: string, isSilent: boolean, nowMs: number): HostPort | null {
    const place = parseHostPort(said);
    if (place === null || place.port === 0) return null;
    if (isIP(place.host) !== 0) return place;
    const entry = this.#entryOf(member, said);
    const isDue = nowMs - entry.lookedUpMs >= LOOKUP_INTERVAL_MS;
    if ((entry.address === null || isSilent) && isDue) this.#renew(entry, place.host, nowMs);
    return entry.address === null ? null : { host: entry.address, port: place.port };
  }

  keepOnly(members: ReadonlySet<NodeId>): void {
    for (const id of this.#entries.keys()) if (!members.has(id)) this.#entries.delete(id);
  }

  #entryOf(member: NodeId, said: string): Entry {
    const known = this.#entries.get(member);
    if (known?.said === said) return known;
    const entry: Entry = { said, address: null, lookedUpMs: -Infinity };
    this.#entries.set(member, entry);
    return entry;
  }

  #renew(entry: Entry, host: string, nowMs: number): void {
    entry.lookedUpMs = nowMs;
    this.#lookup(host).then(
      (address) => (entry.address = address),
      // A failed lookup keeps the previous address, and is retried later.
      () => undefined,
    );
  }
}
