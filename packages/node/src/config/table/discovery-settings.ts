/** The settings of discovery, joining and gossip, and their value kinds. */
import { path, accept, integer, refuse, type ValueKind } from "../kinds/value-kinds.ts";
import { settingGroup } from "./setting.ts";
import { derivedPort, hostPort, isNodeName, splitList } from "../kinds/network-kinds.ts";
import { formatSeed, parseSeed, type Seed } from "../seed.ts";
import { isIP } from "node:net";
import { parseHostPort } from "../host-port.ts";

const SEEDS_MAX = 16;
const DNS_SERVERS_MAX = 8;
/** A single founder needs no setting, and would form a second cluster if it restarted with an empty disk. */
const EXPECTED_MEMBERS_MIN = 2;
const EXPECTED_MEMBERS_MAX = 16;
/** A shorter token could be guessed. */
const JOIN_TOKEN_LENGTH_MIN = 16;

export const seedList: ValueKind<readonly Seed[]> = {
  label: "`host:port,...` or SRV record names",
  range: `at most ${SEEDS_MAX}`,
  manyWords: true,
  parse(value) {
    const seeds: Seed[] = [];
    for (const word of splitList(value)) {
      const seed = parseSeed(word);
      if (seed === null) return refuse(`"${word}" is neither host:port nor an SRV record name`);
      seeds.push(seed);
    }
    return seeds.length > SEEDS_MAX ? refuse(`at most ${SEEDS_MAX} seeds`) : accept(seeds);
  },
  print: (value) => value.map(formatSeed).join(","),
};

/** Addresses of DNS servers, as Node's resolver takes them. */
export const dnsServers: ValueKind<readonly string[]> = {
  label: "`address[:port],...`",
  range: `at most ${DNS_SERVERS_MAX}`,
  manyWords: true,
  parse(value) {
    const servers = splitList(value);
    const wrong = servers.find((each) => isIP(parseHostPort(each)?.host ?? each) === 0);
    if (wrong !== undefined)
      return refuse(`"${wrong}" is not an IP address with or without a port`);
    return servers.length > DNS_SERVERS_MAX
      ? refuse(`at most ${DNS_SERVERS_MAX} servers`)
      : accept(servers);
  },
  print: (value) => value.join(","),
};

/** The number of members with ordinal names, or a list of names. Null when empty. */
export const expectedMembers: ValueKind<number | readonly string[] | null> = {
  label: "number or names",
  range: `${EXPECTED_MEMBERS_MIN} to ${EXPECTED_MEMBERS_MAX}, or one name`,
  manyWords: true,
  parse(value) {
    const words = splitList(value);
    if (words.length === 0) return accept(null);
    const count = integer({ min: EXPECTED_MEMBERS_MIN, max: EXPECTED_MEMBERS_MAX });
    if (words.length === 1 && /^-?\d+$/.test(words[0])) return count.parse(words[0]);
    const wrong = words.find((word) => !isNodeName(word));
    if (wrong !== undefined) return refuse(`"${wrong}" is not a valid node name`);
    const twice = words.find((word, index) => words.indexOf(word) !== index);
    if (twice !== undefined) return refuse(`"${twice}" is named twice`);
    return words.length > EXPECTED_MEMBERS_MAX
      ? refuse(`argument must have at most ${EXPECTED_MEMBERS_MAX} names`)
      : accept(words);
  },
  print: (value) =>
    value === null ? "" : typeof value === "number" ? String(value) : value.join(","),
};

/** Empty means none. */
export const joinToken: ValueKind<string> = {
  label: "text",
  range: `at least ${JOIN_TOKEN_LENGTH_MIN} characters`,
  parse: (value) =>
    value === "" || value.length >= JOIN_TOKEN_LENGTH_MIN
      ? accept(value)
      : refuse(
          `argument must have at least ${JOIN_TOKEN_LENGTH_MIN} characters, such as the output ` +
            "of `openssl rand -hex 32`",
        ),
  print: (value) => value,
};

export const DISCOVERY_SETTINGS = settingGroup("cluster", {
  seeds: {
    name: "seeds",
    kind: seedList,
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
    kind: path,
    defaultMeaning: "none",
    about:
      "File with additional seeds, one or more per line; `#` starts a comment. It can be " +
      "created or changed while the node runs.",
  },
  seedsDnsServers: {
    name: "seeds-dns-servers",
    kind: dnsServers,
    defaultMeaning: "the system's DNS servers",
    about: "DNS servers for resolving seed names, such as `127.0.0.1:8600` for Consul.",
  },
  /** A count or a list of names. For null, see founders.ts. */
  expectedMembers: {
    name: "expected-members",
    kind: expectedMembers,
    defaultMeaning: "the node itself and its peers",
    about:
      "The founding members, which form the cluster once they have all discovered each other; " +
      "all other nodes join it. A number selects names by ordinal: 3 means `ferrite-0`, " +
      "`ferrite-1` and `ferrite-2`. Otherwise, list the names: `oslo,bergen,tromso`. Use the " +
      "same value on all nodes.",
    common: true,
  },
  foundedFile: {
    name: "founded-file",
    kind: path,
    defaultMeaning: "none",
    about:
      "A file outside the data directory, which the node creates once it is in a cluster. While it " +
      "exists, a node with an empty data directory joins its cluster or waits, and never founds one. A " +
      "relative path in a configuration file is resolved against that file's directory.",
  },
  joinToken: {
    name: "join-token",
    kind: joinToken,
    defaultMeaning: "none",
    about:
      "A new node that has the same join token as the members can join without an invitation. " +
      "It still needs a certificate from the peer CA and the cluster token.",
    live: true,
    secret: true,
  },
  /** "derived" means 7946, or a free port if that one is taken. */
  gossipPort: {
    name: "gossip-port",
    kind: derivedPort,
    defaultMeaning: "7946, or a free port if that is in use",
    about:
      "Port for gossip (TCP) and failure detection (UDP), on the same interface as the peer " +
      "port. `no` disables both; a failed member is then detected only through its peer " +
      "connections. A single-node cluster without `peer-tls-cert-file` does not open it.",
  },
  /** Null means the host of `peerAnnounce` and the port that was bound. */
  gossipAnnounce: {
    name: "gossip-announce",
    kind: hostPort,
    defaultMeaning: "the host of peer-announce, and the port in use",
    about: "Address at which other members reach this node's gossip port, for both TCP and UDP.",
  },
});
