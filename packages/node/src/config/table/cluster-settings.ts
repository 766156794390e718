/** The settings of the cluster: who its members are, how they reach each other and who leads: a part of the table in schema.ts. */
import { PRIORITY_DEFAULT, PRIORITY_MAX } from "../../engine/membership/limits.ts";
import { hostPort, optionalListenAddress, derivedPort, peerList } from "../kinds/network-kinds.ts";
import { bytes, choice, integer, password } from "../kinds/value-kinds.ts";
import type { SettingValues } from "../setting-values.ts";
import type { Setting } from "./setting.ts";

const HOUR_MS = 3_600_000;
const MEBIBYTE = 1024 ** 2;
const GIBIBYTE = 1024 ** 3;

/** The largest frame overhead of one write that travels between nodes: headers of batch, entry and frame. */
export const PEER_FRAME_OVERHEAD_BYTES: number = 1024 ** 2;

type ClusterField =
  | "peerBind"
  | "peerPort"
  | "peerAnnounce"
  | "peers"
  | "clusterToken"
  | "heartbeatIntervalMs"
  | "electionTimeoutMs"
  | "diskStallTimeoutMs"
  | "memberJoin"
  | "memberPriority"
  | "stateCheckIntervalMs"
  | "peerFrameBytesMax";

export const CLUSTER_SETTINGS: {
  readonly [Field in ClusterField]: Setting<SettingValues[Field]>;
} = {
  peerBind: {
    name: "peer-bind",
    group: "cluster",
    kind: optionalListenAddress,
    defaultText: "",
    defaultMeaning:
      "the host of peer-announce or of the node's own entry in peers, if that is an address of this machine; else 127.0.0.1",
    about: "Interface that the other nodes connect to. All interfaces only when it says `0.0.0.0`.",
    common: true,
  },
  peerPort: {
    name: "peer-port",
    group: "cluster",
    kind: derivedPort,
    defaultText: "",
    defaultMeaning: "port + 10000",
    about:
      "TCP port for the other nodes. A cluster of one opens it only with `peer-tls-cert-file`: then nodes may join it.",
    common: true,
  },
  peerAnnounce: {
    name: "peer-announce",
    group: "cluster",
    kind: hostPort,
    defaultText: "",
    defaultMeaning: "the node's own entry in peers; else peer-bind and peer-port",
    about: "Address that the other nodes dial to reach this one.",
    common: true,
  },
  peers: {
    name: "peers",
    group: "cluster",
    kind: peerList,
    defaultText: "",
    defaultMeaning: "none: a cluster of one",
    about:
      "The members of the cluster to form. The node's own name in it is skipped, so that all nodes can have the same list.",
    common: true,
  },
  clusterToken: {
    name: "cluster-token",
    group: "cluster",
    kind: password,
    defaultText: "",
    about: "A cluster is formed only by nodes that have the same token.",
    secret: true,
  },
  heartbeatIntervalMs: {
    name: "heartbeat-interval-ms",
    group: "cluster",
    kind: integer({ min: 5, max: 60_000 }),
    defaultText: "50",
    about:
      "How often the leader tells the others that it leads. While nothing happens less often, but four times within an election timeout.",
  },
  electionTimeoutMs: {
    name: "election-timeout-ms",
    group: "cluster",
    kind: integer({ min: 20, max: 600_000 }),
    defaultText: "500",
    about:
      "Silence of the leader after which an election is begun; each wait is drawn between this and twice as much. At least three heartbeats.",
  },
  diskStallTimeoutMs: {
    name: "disk-stall-timeout-ms",
    group: "cluster",
    kind: integer({ min: 0, max: 600_000 }),
    defaultText: "0",
    about:
      "A leader whose disk does not finish a write within this, and 50 ms more for each MB of it, hands leadership to another node. 0: election-timeout-ms.",
  },
  memberJoin: {
    name: "member-join",
    group: "cluster",
    kind: choice(["invited", "auto"]),
    defaultText: "invited",
    about:
      "Which new nodes that know the cluster token and have a certificate of the peer authority may become members: `invited` by FERRITE.MEMBER ADD, or all of them (`auto`). A member's name comes back on an empty disk either way.",
    live: true,
  },
  memberPriority: {
    name: "member-priority",
    group: "cluster",
    kind: integer({ min: 0, max: PRIORITY_MAX }),
    defaultText: String(PRIORITY_DEFAULT),
    about:
      "How readily this node leads, against the others; 0 never does as long as another can. FERRITE.MEMBER PRIORITY changes it until this setting changes.",
  },
  stateCheckIntervalMs: {
    name: "state-check-interval-ms",
    group: "cluster",
    kind: integer({ min: 0, max: 7 * 24 * HOUR_MS }),
    defaultText: "600000",
    about:
      "How often the leader has all members compare the hash of their data at one log position. A node that differs from the majority stops, and takes its data from the others when it is started again. 0: never by itself (FERRITE.STATE CHECK does it once).",
  },
  peerFrameBytesMax: {
    name: "peer-frame-bytes-max",
    group: "cluster",
    kind: bytes({ min: 2 * MEBIBYTE, max: GIBIBYTE }),
    defaultText: "80mb",
    defaultMeaning: "`80mb`, or what `proto-max-bulk-len` needs",
    about: "Largest frame between nodes. At least proto-max-bulk-len and 1mb more.",
  },
};
