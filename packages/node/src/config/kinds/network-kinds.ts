/** Value kinds for node names, addresses, ports and the list of peers. */
import { isLocationName, LOCATION_LENGTH_MAX } from "../../engine/membership/regions.ts";
import { isIP } from "node:net";
import { parseHostPort } from "../host-port.ts";
import { accept, integer, refuse, type ValueKind } from "./value-kinds.ts";

/** A node name, which must fit in a certificate's DNS name. Null when empty. */
export const nodeName: ValueKind<string | null> = {
  label: "name",
  range: "letters, digits, `.`, `_`, `-`; at most 253",
  parse(value) {
    if (value === "") return accept(null);
    return isNodeName(value)
      ? accept(value)
      : refuse("argument must be a name of letters, digits, '.', '_' and '-'");
  },
  print: (value) => value ?? "",
};

/** A region or an availability zone. It appears in the lines of INFO, so it has no control characters. */
export const locationName: ValueKind<string> = {
  label: "text",
  range: `at most ${LOCATION_LENGTH_MAX} characters`,
  parse: (value) =>
    isLocationName(value)
      ? accept(value)
      : refuse(
          `argument must have at most ${LOCATION_LENGTH_MAX} characters and no control character`,
        ),
  print: (value) => value,
};

export function isNodeName(value: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9._-]{0,252}$/.test(value);
}

/** `host:port`. Null when empty. */
export const hostPort: ValueKind<string | null> = {
  label: "host:port",
  parse(value) {
    if (value === "") return accept(null);
    return parseHostPort(value) === null
      ? refuse("argument must be host:port (an IPv6 address in brackets: [::1]:7000)")
      : accept(value);
  },
  print: (value) => value ?? "",
};

/** A URL of one of these protocols, with a host and without credentials (a secret has a setting of its own). Null when empty. */
export function webUrl(protocols: readonly string[]): ValueKind<string | null> {
  const forms = protocols.map((protocol) => `${protocol}//host`).join(" or ");
  return {
    label: protocols.map((protocol) => `\`${protocol}//...\``).join(" or "),
    parse(value) {
      if (value === "") return accept(null);
      const url = URL.parse(value);
      if (url === null || !protocols.includes(url.protocol) || url.hostname === "") {
        return refuse(`argument must be ${forms}`);
      }
      if (url.username !== "" || url.password !== "") {
        return refuse("argument must not contain a user or a password");
      }
      return accept(value);
    },
    print: (value) => value ?? "",
  };
}

const PORT_MAX = 65_535;

/**
 * A listen port. `no` parses to null, and `auto` to 0, which picks a free port. `zero` is the meaning of `0`: "none"
 * for settings that Redis has, "free" for the others. `shown` is how null is printed.
 */
export function listenPort(zero: "none" | "free", shown: "0" | "no"): ValueKind<number | null> {
  const port = integer({ min: 0, max: PORT_MAX });
  return {
    label: "number",
    range:
      zero === "none"
        ? `1 to ${PORT_MAX}, 0 for none, \`auto\` for a free one`
        : `1 to ${PORT_MAX}, 0 or \`auto\` for a free one, \`no\` for none`,
    parse(value) {
      const word = value.toLowerCase();
      if (word === "no") return accept(null);
      if (word === "auto") return accept(0);
      const parsed = port.parse(value);
      return zero === "none" && parsed.ok && parsed.value === 0 ? accept(null) : parsed;
    },
    print(value) {
      if (value === null) return shown;
      return value === 0 ? "auto" : String(value);
    },
  };
}

/** The port of a listener that Redis does not have. */
export const ownPort: ValueKind<number | null> = listenPort("free", "no");

/** Like `ownPort`, but "derived" when empty. */
export const derivedPort: ValueKind<number | null | "derived"> = {
  ...ownPort,
  parse: (value) => (value === "" ? accept("derived") : ownPort.parse(value)),
  print: (value) => (value === "derived" ? "" : ownPort.print(value)),
};

/** One interface to listen on. */
export const listenAddress: ValueKind<string> = {
  label: "address",
  parse(value) {
    const problem = addressProblem(value);
    return problem === null ? accept(value === "*" ? "0.0.0.0" : value) : refuse(problem);
  },
  print: (value) => value,
};

/** Like `listenAddress`, but null when empty, in which case startup chooses the address. */
export const optionalListenAddress: ValueKind<string | null> = {
  ...listenAddress,
  parse: (value) => (value === "" ? accept(null) : listenAddress.parse(value)),
  print: (value) => value ?? "",
};

/** An address that can be both listened on and dialed. Null when empty. */
export const nodeAddress: ValueKind<string | null> = {
  ...optionalListenAddress,
  parse: (value) =>
    ["*", "0.0.0.0", "::"].includes(value)
      ? refuse("argument must be an address that other machines can connect to")
      : optionalListenAddress.parse(value),
};

/** An interface of the RESP listener. Optional ones (`-::1` in Redis' syntax) may be missing on this machine. */
export interface BindAddress {
  readonly address: string;
  readonly optional: boolean;
}

/** Interfaces in Redis' syntax: `127.0.0.1 -::1`; `*` stands for every IPv4 address, `::*` for every IPv6 one. */
export const bindAddresses: ValueKind<readonly BindAddress[]> = {
  label: "addresses",
  range: "1 to 16",
  manyWords: true,
  parse(value) {
    const words = splitList(value);
    if (words.length === 0 || words.length > 16)
      return refuse("argument must be 1 to 16 addresses");
    const addresses: BindAddress[] = [];
    for (const word of words) {
      const optional = word.startsWith("-");
      const bare = optional ? word.slice(1) : word;
      const address = bare === "*" ? "0.0.0.0" : bare === "::*" ? "::" : bare;
      const problem = addressProblem(address);
      if (problem !== null) return refuse(problem);
      addresses.push({ address, optional });
    }
    return accept(addresses);
  },
  print: (value) =>
    value.map((entry) => (entry.optional ? `-${entry.address}` : entry.address)).join(" "),
};

/** Like `bindAddresses`, but null when empty, in which case `bind` applies. */
export const optionalBindAddresses: ValueKind<readonly BindAddress[] | null> = {
  ...bindAddresses,
  parse: (value) => (value === "" ? accept(null) : bindAddresses.parse(value)),
  print: (value) => (value === null ? "" : bindAddresses.print(value)),
};

const HOST_NAME = /^[A-Za-z0-9_.-]{1,253}$/;

/** Catches invalid addresses that would otherwise fail only at `listen`. Returns null for a valid address or host name. */
function addressProblem(value: string): string | null {
  if (value === "*" || isIP(value) !== 0) return null;
  const withPort = parseHostPort(value);
  if (withPort !== null) {
    return `"${value}" includes a port, which is a separate setting: the address is ${withPort.host}`;
  }
  // The system parses a name that ends in a number as an address, so `bind 0` would mean all interfaces.
  const isName = HOST_NAME.test(value) && !/(?:^|\.)(?:\d+|0x[\da-f]*)\.?$/i.test(value);
  return isName ? null : `"${value}" is not an address to listen on`;
}

/** A member of the cluster to form. */
export interface PeerAddress {
  readonly name: string;
  readonly address: string;
}

/** More members than this do not make a cluster safer, only slower. */
const PEERS_MAX = 15;

/** `name=host:port` entries, separated by commas or spaces. */
export const peerList: ValueKind<readonly PeerAddress[]> = {
  label: "`name=host:port,...`",
  range: `at most ${PEERS_MAX}`,
  manyWords: true,
  parse(value) {
    const peers: PeerAddress[] = [];
    for (const word of splitList(value)) {
      const at = word.indexOf("=");
      const name = word.slice(0, Math.max(at, 0));
      const address = word.slice(at + 1);
      if (!isNodeName(name) || parseHostPort(address) === null) {
        return refuse(`"${word}" is not name=host:port`);
      }
      if (peers.some((peer) => peer.name === name)) return refuse(`"${name}" is named twice`);
      if (peers.some((peer) => peer.address === address)) {
        return refuse(`${address} is assigned to two peers`);
      }
      peers.push({ name, address });
    }
    return peers.length > PEERS_MAX ? refuse(`at most ${PEERS_MAX} peers`) : accept(peers);
  },
  print: (value) => value.map((peer) => `${peer.name}=${peer.address}`).join(","),
};

export function splitList(value: string): string[] {
  return value.split(/[\s,]+/).filter((word) => word !== "");
}
