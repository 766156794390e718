/** The settings of what members tell each other besides the log: a part of the table in schema.ts. */
import { derivedPort, hostPort } from "../kinds/network-kinds.ts";
import type { SettingValues } from "../setting-values.ts";
import type { Setting } from "./setting.ts";

type GossipField = "gossipPort" | "gossipAnnounce";

export const GOSSIP_SETTINGS: {
  readonly [Field in GossipField]: Setting<SettingValues[Field]>;
} = {
  gossipPort: {
    name: "gossip-port",
    group: "cluster",
    kind: derivedPort,
    defaultText: "",
    defaultMeaning: "7946, or a free port if that is in use",
    about:
      "Port for gossip (TCP) and failure detection (UDP), on the same interface as the peer " +
      "port. `no` disables both; a failed member is then detected only through its peer " +
      "connections. A single-node cluster without `peer-tls-cert-file` does not open it.",
  },
  gossipAnnounce: {
    name: "gossip-announce",
    group: "cluster",
    kind: hostPort,
    defaultText: "",
    defaultMeaning: "the host of peer-announce, and the port in use",
    about: "Address at which other members reach this node's gossip port, for both TCP and UDP.",
  },
};
