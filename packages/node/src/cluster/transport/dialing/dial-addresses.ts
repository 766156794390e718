/**
 * The candidate addresses of a peer. Addresses are only hints, because a peer may have moved while this node was down. They are
 * tried in this order: the last one that worked, the configured one, the one that the peer announced, the member table's, and those
 * that other members report. The configured address precedes the announced one because it may lead through a proxy.
 */
import { parseHostPort } from "../../../config/host-port.ts";

/** The most addresses that are tried for one peer. */
const ADDRESSES_MAX = 16;

/** A peer's addresses (host:port) from sources other than the peer itself. */
export interface KnownAddresses {
  readonly configured: string | null;
  /** The best first. */
  readonly others: readonly string[];
}

export class DialAddresses {
  #known: KnownAddresses;
  /** The address that the peer announced. */
  said: string | null = null;
  /** The address of the last successful link. */
  worked: string | null = null;

  constructor(known: KnownAddresses) {
    this.#known = known;
  }

  /** Updates the known addresses. Returns true if one of them is new. */
  setKnown(known: KnownAddresses): boolean {
    const before = this.all();
    this.#known = known;
    return this.all().some((address) => !before.includes(address));
  }

  /** Records the address that the peer announces. Returns true if it is valid and has changed. */
  say(address: string): boolean {
    if (address === this.said || !isDialable(address)) return false;
    this.said = address;
    return true;
  }

  /** Records that a link opened at this address. */
  itWorked(address: string): void {
    this.worked = address;
  }

  /** In the order in which they are to be tried. */
  all(): readonly string[] {
    const { configured, others } = this.#known;
    const ordered = [this.worked, configured, this.said, ...others];
    const dialable = ordered.filter((address) => address !== null && isDialable(address));
    return [...new Set(dialable as string[])].slice(0, ADDRESSES_MAX);
  }
}

function isDialable(address: string): boolean {
  const parsed = parseHostPort(address);
  return parsed !== null && parsed.port !== 0;
}
