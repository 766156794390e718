/** Where members take datagrams, as addresses: names are looked up beforehand, and not for each datagram. */
import { isIP } from "node:net";
import type { NodeId } from "@ferrite/raft";
import { parseHostPort, type HostPort } from "../../config/host-port.ts";
import { LOOKUP_INTERVAL_MS } from "./limits.ts";

interface Entry {
  /** host:port as the member said it. */
  readonly said: string;
  address: string | null;
  lookedUpMs: number;
}

export class AddressBook {
  readonly #lookup: (host: string) => Promise<string>;
  readonly #entries = new Map<NodeId, Entry>();

  constructor(lookup: (host: string) => Promise<string>) {
    this.#lookup = lookup;
  }

  /** Null while it is not known. `isSilent`: nobody answers there, and a name may lead somewhere else by now. */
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
      // A name that has no address now may have one later: what was known stays.
      () => undefined,
    );
  }
}
