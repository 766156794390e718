/** The settings of discovery, joining and gossip. */
import { dnsServers, expectedMembers, joinToken, seedList } from "../kinds/discovery-kinds.ts";
import { path } from "../kinds/value-kinds.ts";
import type { SettingTable } from "./setting.ts";
import { derivedPort, hostPort } from "../kinds/network-kinds.ts";
import type { Seed } from "../seed.ts";

export interface DiscoveryConfig {
  readonly seeds: readonly Seed[];
  readonly seedsFile: string | null;
  readonly seedsDnsServers: readonly string[];
  /** A count or a list of names. For null, see founders.ts. */
  readonly expectedMembers: number | readonly string[] | null;
  readonly joinToken: string;
  /** "derived" means 7946, or a free port if that one is taken. */
  readonly gossipPort: number | null | "derived";
  /** Null means the host of `peerAnnounce` and the port that was bound. */
  readonly gossipAnnounce: string | null;
}

export const DISCOVERY_SETTINGS: SettingTable<DiscoveryConfig> = {
  seeds: {
    name: "seeds",
    group: "cluster",
    kind: seedList,
    defaultText: "",
    defaultMeaning: "none",
    about:
      "Addresses at which to discover cluster members, without naming them. A seed is an IP " +
      "address and port, a host name with any number of addresses " +
      "(`ferrite.example.org:16379`), or an SRV record name without a port " +
      "(`_peer._tcp.ferrite.example.org`). Names are resolved again on every attempt. A node " +
      "that has seeds but neither `expected-members` nor `peers` only joins an existing cluster.",
    common: true,
  },
  seedsFile: {
    name: "seeds-file",
    group: "cluster",
    kind: path,
    defaultText: "",
    defaultMeaning: "none",
    about:
      "File with additional seeds, one or more per line; `#` starts a comment. It can be " +
      "created or changed while the node runs.",
  },
  seedsDnsServers: {
    name: "seeds-dns-servers",
    group: "cluster",
    kind: dnsServers,
    defaultText: "",
    defaultMeaning: "the system's DNS servers",
    about: "DNS servers for resolving seed names, such as `127.0.0.1:8600` for Consul.",
  },
  expectedMembers: {
    name: "expected-members",
    group: "cluster",
    kind: expectedMembers,
    defaultText: "",
    defaultMeaning: "the node itself and its peers",
    about:
      "The founding members, which form the cluster once they have all discovered each other; " +
      "all other nodes join it. A number selects names by ordinal: 3 means `ferrite-0`, " +
      "`ferrite-1` and `ferrite-2`. Otherwise, list the names: `oslo,bergen,tromso`. Use the " +
      "same value on all nodes.",
    common: true,
  },
  joinToken: {
    name: "join-token",
    group: "cluster",
    kind: joinToken,
    defaultText: "",
    defaultMeaning: "none",
    about:
      "A new node that has the same join token as the members can join without an invitation. " +
      "It still needs a certificate from the peer CA and the cluster token.",
    live: true,
    secret: true,
  },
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
