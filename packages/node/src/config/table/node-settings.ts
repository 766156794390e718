/** The settings of the node itself. */
import { locationName, nodeAddress, nodeName } from "../kinds/network-kinds.ts";
import { path, integer } from "../kinds/value-kinds.ts";
import { settingGroup } from "./setting.ts";

export const NODE_SETTINGS = settingGroup("node", {
  nodeName: {
    name: "node-name",
    kind: nodeName,
    defaultMeaning: "the machine's host name",
    about: "The node's name, unique in the cluster. Its certificate must cover it.",
    common: true,
  },
  nodeAddress: {
    name: "node-address",
    kind: nodeAddress,
    about:
      "The address or host name at which other machines reach this node. The peer port and the " +
      "TLS port listen on it, and the node announces it to other nodes and to clients. The " +
      "`-bind` and `-announce` settings override it.",
    common: true,
  },
  dataDir: {
    name: "dir",
    kind: path,
    defaultText: "ferrite-data",
    about:
      "Data directory for the node's Raft log, snapshots and identity. Each node needs its own.",
    common: true,
  },
  shutdownDelayMs: {
    name: "shutdown-delay-ms",
    kind: integer({ min: 0, max: 600_000 }),
    defaultText: "0",
    about:
      "How long a node keeps serving after a shutdown request while `/readyz` reports that it " +
      "is not ready. This gives load balancers and Kubernetes time to send clients elsewhere.",
  },
  region: {
    name: "region",
    kind: locationName,
    about:
      "The node's region. Learners in a region without voters are a standby: only nodes of their " +
      "own region announce them to clients. A node of such a region joins only by invitation.",
    live: true,
  },
  availabilityZone: {
    name: "availability-zone",
    kind: locationName,
    about:
      "The node's availability zone, so that clients can prefer a nearby node. As in Valkey, " +
      "INFO, HELLO, CLUSTER SHARDS and CLUSTER SLOTS report it.",
    live: true,
  },
});
