/** An address at which cluster members can be found, without their names. */
import { isIP } from "node:net";
import { formatHostPort, parseHostPort, type HostPort } from "./host-port.ts";

export type Seed =
  /** An IP address, or a host name with any number of addresses. */
  | ({ readonly kind: "host" } & HostPort)
  /** The name of SRV records, which supply hosts and ports. */
  | { readonly kind: "service"; readonly name: string };

const HOST_NAME = /^[A-Za-z0-9_.-]{1,253}$/;
const SERVICE_NAME = /^[A-Za-z0-9_-]{1,63}(?:\.[A-Za-z0-9_-]{1,63})+\.?$/;
const NAME_LENGTH_MAX = 253;

/** Parses `host:port`, or an SRV name, which has no port. Returns null otherwise. */
export function parseSeed(text: string): Seed | null {
  const address = parseHostPort(text);
  if (address !== null) {
    const isHost = isIP(address.host) !== 0 || HOST_NAME.test(address.host);
    return isHost && address.port !== 0 ? { kind: "host", ...address } : null;
  }
  const isName =
    text.length <= NAME_LENGTH_MAX && SERVICE_NAME.test(text) && !/\.\d+\.?$/.test(text);
  return isName && isIP(text) === 0 ? { kind: "service", name: text } : null;
}

export function formatSeed(seed: Seed): string {
  return seed.kind === "service" ? seed.name : formatHostPort(seed);
}
