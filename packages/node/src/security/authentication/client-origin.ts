/**
 * Classifies a connection as local or remote, which determines what it may do before it authenticates.
 * An unknown origin counts as remote.
 */
import { isIPv4, isIPv6 } from "node:net";

import type { ClientOrigin } from "../client/client-view.ts";

/** Stands in for the address of a Unix socket client. */
export const UNIX_SOCKET_ADDRESS = "unix";

/** The number of 16-bit groups in an IPv6 address and in its /64 prefix, which usually belongs to one subscriber. */
const IPV6_GROUPS = 8;
const IPV6_NETWORK_GROUPS = 4;

/**
 * Loopback is 127.0.0.0/8, ::1 and ::ffff:127.0.0.0/104, in any spelling. A missing address (the client has disconnected) or an invalid
 * one counts as remote. So does the address of a container bridge or a proxy, because these forward other clients' traffic.
 */
export function originOfAddress(address: string | null | undefined): ClientOrigin {
  if (address === null || address === undefined) return "remote";
  const plain = plainAddress(address);
  if (isIPv4(plain)) return plain.startsWith("127.") ? "loopback" : "remote";
  const groups = ipv6Groups(plain);
  const isLoopback =
    groups !== null &&
    groups[IPV6_GROUPS - 1] === 1 &&
    groups.slice(0, -1).every((group) => group === 0);
  return isLoopback ? "loopback" : "remote";
}

/** A local client already has an account on this machine. */
export function isLocalOrigin(origin: ClientOrigin): boolean {
  return origin !== "remote";
}

/**
 * Returns the key under which an address is counted. IPv6 addresses are grouped by /64, because one client usually controls the
 * whole prefix. IPv4 addresses count individually, including IPv4-mapped ones.
 */
export function addressGroup(address: string | null | undefined): string {
  if (address === null || address === undefined) return "unknown";
  const plain = plainAddress(address);
  const groups = ipv6Groups(plain);
  if (groups === null) return plain;
  const network = groups.slice(0, IPV6_NETWORK_GROUPS).map((group) => group.toString(16));
  return `${network.join(":")}::/64`;
}

/** Strips the zone (`%eth0`) and converts an IPv4-mapped address to IPv4. */
function plainAddress(address: string): string {
  const zone = address.indexOf("%");
  const bare = zone < 0 ? address : address.slice(0, zone);
  const groups = ipv6Groups(bare);
  if (groups === null) return bare;
  const isMapped = groups.slice(0, 5).every((group) => group === 0) && groups[5] === 0xffff;
  if (!isMapped) return bare;
  const [high, low] = [groups[6], groups[7]];
  return [high >> 8, high & 0xff, low >> 8, low & 0xff].join(".");
}

/** The eight groups of an IPv6 address in any legal spelling, or null. */
function ipv6Groups(address: string): readonly number[] | null {
  if (!isIPv6(address) || address.includes("%")) return null;
  const [headText, tailText] = address.split("::");
  const head = groupsOf(headText);
  if (tailText === undefined) return head;
  const tail = groupsOf(tailText);
  const zeros = Array.from({ length: IPV6_GROUPS - head.length - tail.length }, () => 0);
  return [...head, ...zeros, ...tail];
}

function groupsOf(text: string): number[] {
  const groups: number[] = [];
  for (const part of text.split(":")) {
    if (part === "") continue;
    if (!part.includes(".")) {
      groups.push(Number.parseInt(part, 16));
      continue;
    }
    // The last 32 bits may be written as IPv4.
    const bytes = part.split(".").map(Number);
    groups.push((bytes[0] << 8) | bytes[1], (bytes[2] << 8) | bytes[3]);
  }
  return groups;
}
