/** The settings of peers, membership and leader election. */
import { PRIORITY_DEFAULT, PRIORITY_MAX } from "../../engine/membership/limits.ts";
import { hostPort, optionalListenAddress, derivedPort, peerList } from "../kinds/network-kinds.ts";
import { bytes, choice, integer, password } from "../kinds/value-kinds.ts";
import { MEBIBYTE, GIBIBYTE, HOUR_MS, settingGroup } from "./setting.ts";

/** An upper bound for the batch, entry and frame headers around one write between nodes. */
export const PEER_FRAME_OVERHEAD_BYTES: number = 1024 ** 2;

export const CLUSTER_SETTINGS = settingGroup("cluster", {
  /** Null means the node's own address; see cluster/transport/listen-address.ts. */
  peerBind: {
    name: "peer-bind",
    kind: optionalListenAddress,
    defaultMeaning:
      "the host of peer-announce, if that is an address of this machine; else 127.0.0.1",
    about:
      "Address to listen on for other nodes. Set `0.0.0.0` explicitly to listen on all " +
      "interfaces.",
  },
  peerPort: {
    name: "peer-port",
    kind: derivedPort,
    defaultMeaning: "port + 10000",
    about:
      "TCP port for other nodes. A single-node cluster opens it only if `peer-tls-cert-file` is " +
      "set, which allows nodes to join.",
    common: true,
  },
  peerAnnounce: {
    name: "peer-announce",
    kind: hostPort,
    defaultMeaning: "the node's own entry in peers; else node-address or peer-bind, and peer-port",
    about: "Address that other nodes use to connect to this node.",
  },
  peers: {
    name: "peers",
    kind: peerList,
    defaultMeaning: "none (single-node cluster)",
    about:
      "The initial members of the cluster. A node skips its own entry, so all nodes can use the " +
      "same list.",
    common: true,
  },
  clusterToken: {
    name: "cluster-token",
    kind: password,
    about: "Nodes form a cluster only with nodes that have the same token.",
    secret: true,
    common: true,
  },
  heartbeatIntervalMs: {
    name: "heartbeat-interval-ms",
    kind: integer({ min: 5, max: 60_000 }),
    defaultText: "50",
    about:
      "Interval between the leader's heartbeats. An idle leader sends them less often, but at " +
      "least four times per election timeout.",
  },
  electionTimeoutMs: {
    name: "election-timeout-ms",
    kind: integer({ min: 20, max: 600_000 }),
    defaultText: "500",
    about:
      "Time without contact from the leader after which a follower starts an election. Each " +
      "timeout is randomized between this value and twice this value. It must be at least three " +
      "heartbeat intervals.",
  },
  diskStallTimeoutMs: {
    name: "disk-stall-timeout-ms",
    kind: integer({ min: 0, max: 600_000 }),
    defaultText: "0",
    about:
      "A leader transfers leadership if a disk write takes longer than this, plus 50 ms per MB " +
      "written. 0 uses election-timeout-ms.",
  },
  memberJoin: {
    name: "member-join",
    kind: choice(["invited", "auto"]),
    defaultText: "invited",
    about:
      "Which new nodes may join, provided that they have the cluster token and a certificate " +
      "from the peer CA: only those `invited` with FERRITE.MEMBER ADD, or all (`auto`). An " +
      "existing member can always rejoin with an empty disk.",
    live: true,
  },
  memberPriority: {
    name: "member-priority",
    kind: integer({ min: 0, max: PRIORITY_MAX }),
    defaultText: String(PRIORITY_DEFAULT),
    about:
      "This node's priority for becoming the leader; a higher value is preferred. With 0, it " +
      "leads only if no other member can. FERRITE.MEMBER PRIORITY overrides the value until " +
      "this setting changes.",
  },
  stateCheckIntervalMs: {
    name: "state-check-interval-ms",
    kind: integer({ min: 0, max: 7 * 24 * HOUR_MS }),
    defaultText: "600000",
    about:
      "How often the leader has all members compare a hash of their data at the same log index. " +
      "A node that differs from the majority stops, and copies the data from the others when it " +
      "is restarted. 0 disables the periodic check; FERRITE.STATE CHECK runs it once.",
  },
  peerFrameBytesMax: {
    name: "peer-frame-bytes-max",
    kind: bytes({ min: 2 * MEBIBYTE, max: GIBIBYTE }),
    defaultText: "80mb",
    defaultMeaning: "`80mb`, or what `proto-max-bulk-len` needs",
    about:
      "Maximum size of a frame between nodes. It must be at least proto-max-bulk-len plus 1mb.",
  },
});
