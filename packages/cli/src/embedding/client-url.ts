/** Builds the URL with which a Redis client reaches a node. */
import type { NodeAddresses } from "@ferrite/node";
import { formatHostPort, parseHostPort, type NodeConfig } from "@ferrite/node/config";

/** A client cannot connect to a wildcard address, so each maps to its loopback address. */
const WILDCARDS = new Map([
  ["0.0.0.0", "127.0.0.1"],
  ["::", "::1"],
]);

/**
 * For example `redis://127.0.0.1:20379`, with the password if there is one. Uses `rediss:` or `unix:` if there is no
 * plaintext port.
 */
export function clientUrl(
  addresses: Pick<NodeAddresses, "resp" | "tls">,
  config: Pick<NodeConfig, "requirepass" | "unixSocket">,
): string {
  const [plain] = addresses.resp;
  const address = parseHostPort(plain ?? addresses.tls[0] ?? "");
  if (address === null) return `unix:${config.unixSocket}`;
  const host = WILDCARDS.get(address.host) ?? address.host;
  const login = config.requirepass === "" ? "" : `:${encodeURIComponent(config.requirepass)}@`;
  return `${plain === undefined ? "rediss" : "redis"}://${login}${formatHostPort({ ...address, host })}`;
}
