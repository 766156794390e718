/** The settings of the ports for clients that fail over by themselves: Sentinel clients and cluster clients. */
import { isNodeName, listenPort, nodeName } from "../kinds/network-kinds.ts";
import { accept, refuse, yesNo, type ValueKind } from "../kinds/value-kinds.ts";
import { settingGroup } from "./setting.ts";

const anyPort = listenPort("none", "0");

/** A node announces these ports to its peers before it opens them, so the system cannot pick them. */
const fixedPort: ValueKind<number | null> = {
  ...anyPort,
  range: "1 to 65535, 0 for none",
  parse: (value) =>
    value.toLowerCase() === "auto" ? refuse("argument must be a fixed port") : anyPort.parse(value),
};

const masterName: ValueKind<string> = {
  ...nodeName,
  parse: (value) =>
    isNodeName(value)
      ? accept(value)
      : refuse("argument must be a name of letters, digits, '.', '_' and '-'"),
};

export const FAILOVER_SETTINGS = settingGroup("clients", {
  clusterClientPort: {
    name: "cluster-client-port",
    kind: fixedPort,
    defaultText: "0",
    about:
      "TCP port on which an unsharded node presents itself as a Redis Cluster of one shard, " +
      "usually 7379. It listens on the addresses of `bind`, and sends clients to this port of " +
      "the other nodes, on the hosts of their `client-announce`.",
  },
  clusterClientTlsPort: {
    name: "cluster-client-tls-port",
    kind: fixedPort,
    defaultText: "0",
    about:
      "TLS port for Redis Cluster clients, usually 7380. It is like `cluster-client-port`, with " +
      "the addresses and certificates of `tls-port`.",
  },
  announcesClusterMode: {
    name: "announce-cluster-mode",
    kind: yesNo,
    defaultText: "no",
    about:
      "Makes an unsharded node present itself as a Redis Cluster of one shard on `port`, " +
      "`tls-port` and `unixsocket` too, so that it has no standalone port. Set the same value on every node.",
  },
  sentinelPort: {
    name: "sentinel-port",
    kind: fixedPort,
    defaultText: "0",
    about:
      "TCP port for the Redis Sentinel protocol, usually 26379. It listens on the addresses of " +
      "`bind` and names the leader's `client-announce` address as the master. A node with a " +
      "Sentinel port closes all its client connections when it loses the quorum.",
  },
  sentinelTlsPort: {
    name: "sentinel-tls-port",
    kind: fixedPort,
    defaultText: "0",
    about:
      "TLS port for the Redis Sentinel protocol, usually 26380. It uses the addresses and " +
      "certificates of `tls-port` and names the leader's TLS port as the master.",
  },
  sentinelMasterName: {
    name: "sentinel-master-name",
    kind: masterName,
    defaultText: "mymaster",
    about: "Master name that Sentinel clients ask for. Set the same name on every node.",
  },
});
