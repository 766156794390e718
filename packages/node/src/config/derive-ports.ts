/** Derives the ports and announced addresses that were not configured. */
import type { ConfigProblem } from "./config-error.ts";
import { formatHostPort, parseHostPort } from "./host-port.ts";
import type { BindAddress } from "./kinds/network-kinds.ts";
import type { HostFacts, NodeConfig } from "./node-config.ts";
import type { SettingValues } from "./schema.ts";
import { DEFAULT_SOURCE, type CollectedSettings } from "./sources.ts";

/** The default if a certificate is configured. */
const DEFAULT_TLS_PORT = 6380;
/** The distance between the client port and the port for peers, as in Redis Cluster. */
const PEER_PORT_OFFSET = 10_000;
const PORT_MAX = 65_535;

type Ports = Pick<NodeConfig, "port" | "tlsPort" | "peerPort" | "peerAnnounce" | "clientAnnounce">;

/** `ownAddress` is this node's entry in a shared `peers` list. It is the default for the peer port and address. */
export function derivePorts(
  collected: CollectedSettings,
  host: HostFacts,
  peers: { readonly areOthers: boolean; readonly ownAddress: string | undefined },
): { readonly ports: Ports; readonly problems: readonly ConfigProblem[] } {
  const { values, sourceOf } = collected;
  const isTlsByDefault = sourceOf("tlsPort") === DEFAULT_SOURCE && values.tlsCertFile !== null;
  const tlsPort = isTlsByDefault ? DEFAULT_TLS_PORT : values.tlsPort;
  const port = plainPort(values, tlsPort);
  const problems: ConfigProblem[] = [];
  const peerPort = derivePeerPort(values, port ?? tlsPort ?? 0, peers, problems);
  const peerHost = values.nodeAddress ?? values.peerBind ?? "127.0.0.1";
  const ports = {
    port,
    tlsPort,
    peerPort,
    peerAnnounce:
      values.peerAnnounce ?? peers.ownAddress ?? announce(peerHost, peerPort ?? 0, host),
    clientAnnounce: values.clientAnnounce ?? clientAddress(values, { port, tlsPort }, host),
  };
  return { ports, problems };
}

/** With `node-address`, clients are sent to the port that other machines can reach, if there is one. */
function clientAddress(
  { nodeAddress, bind, tlsBind }: SettingValues,
  { port, tlsPort }: Pick<Ports, "port" | "tlsPort">,
  host: HostFacts,
): string {
  const isPlainOpen = port !== null && bind.some(({ address }) => !isLoopback(address));
  const openPort = isPlainOpen ? port : tlsPort;
  if (nodeAddress !== null && openPort !== null) return announce(nodeAddress, openPort, host);
  const [first] = port === null ? (tlsBind ?? bind) : bind;
  return announce(first?.address ?? "127.0.0.1", port ?? tlsPort ?? 0, host);
}

/** The TLS port listens where the plaintext port does. If that is only loopback, `node-address` is added. */
export function tlsBindOf({ tlsBind, bind, nodeAddress }: SettingValues): readonly BindAddress[] {
  const isAdded =
    nodeAddress !== null &&
    bind.every(({ address }) => isLoopback(address) && address !== nodeAddress);
  return tlsBind ?? (isAdded ? [{ address: nodeAddress, optional: false }, ...bind] : bind);
}

export function isLoopback(address: string): boolean {
  return address === "::1" || address === "localhost" || address.startsWith("127.");
}

/** Like `isLoopback`, for `host:port`. */
export function isLoopbackAddress(address: string): boolean {
  return isLoopback(parseHostPort(address)?.host ?? "");
}

/** If the node would have no client listener at all, it picks a free port. */
function plainPort(values: SettingValues, tlsPort: number | null): number | null {
  const hasOtherWay = tlsPort !== null || values.unixSocket !== null;
  return values.port ?? (hasOtherWay ? null : 0);
}

function derivePeerPort(
  values: SettingValues,
  clientPort: number,
  peers: { readonly areOthers: boolean; readonly ownAddress: string | undefined },
  problems: ConfigProblem[],
): number | null {
  if (values.peerPort !== "derived") return values.peerPort;
  const own = parseHostPort(peers.ownAddress ?? "");
  if (own !== null) return own.port;
  if (clientPort === 0) return 0;
  const port = clientPort + PEER_PORT_OFFSET;
  if (port <= PORT_MAX) return port;
  if (peers.areOthers) {
    problems.push({
      setting: "peer-port",
      source: DEFAULT_SOURCE,
      text:
        `peer-port: would be port + ${PEER_PORT_OFFSET} = ${port}, which is not a valid port; ` +
        "set peer-port",
    });
  }
  return 0;
}

/** A wildcard address cannot be dialed, so the host name is announced instead. */
function announce(bind: string, port: number, host: HostFacts): string {
  const wildcard = bind === "0.0.0.0" || bind === "::";
  return formatHostPort({ host: wildcard ? host.hostname : bind, port });
}
