/** The settings by which the members of a cluster find each other and are let in: a part of the table in schema.ts. */
import { dnsServers, expectedMembers, joinToken, seedList } from "../kinds/discovery-kinds.ts";
import { path } from "../kinds/path-kind.ts";
import type { SettingValues } from "../setting-values.ts";
import type { Setting } from "./setting.ts";

type DiscoveryField = "seeds" | "seedsFile" | "seedsDnsServers" | "expectedMembers" | "joinToken";

export const DISCOVERY_SETTINGS: {
  readonly [Field in DiscoveryField]: Setting<SettingValues[Field]>;
} = {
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
};
