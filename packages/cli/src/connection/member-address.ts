/** Derives the addresses of other members from the reply of one node. */
import { parseHostPort, type HostPort } from "@ferrite/node/config";
import type { ConnectionFlags, ResolvedFlags } from "./connection-options.ts";

/**
 * Each member announces one address, which is its plaintext port unless `client-announce` says otherwise. With TLS,
 * this assumes that every member's TLS port has the same offset from the announced port as on the first node. Returns
 * null if `announced` is not an address.
 */
export function memberAddress(
  announced: string,
  first: { readonly port: number; readonly announced: string; readonly tls: boolean },
): HostPort | null {
  const address = parseHostPort(announced);
  const own = parseHostPort(first.announced);
  if (address === null || own === null || !first.tls) return address;
  const port = address.port + first.port - own.port;
  return port >= 1 && port <= 65_535 ? { host: address.host, port } : address;
}

/** The flags with which the first node was reached, changed to reach another member. */
export function memberFlags(
  member: { readonly name: string; readonly clientAddress: string },
  first: ResolvedFlags & { readonly announced: string },
): ConnectionFlags {
  // `--sni` applies only to the node that was contacted first.
  const { unixsocket: _socket, sni: _sni, announced: _announced, ...rest } = first;
  // A member without an address gets port 0, so that it is reported as unreachable.
  const { host, port } = memberAddress(member.clientAddress, first) ?? { host: "0.0.0.0", port: 0 };
  return { ...rest, host, port, memberName: member.name };
}
