/** Value kinds for the discovery of cluster members. */
import { isIP } from "node:net";
import { parseHostPort } from "../host-port.ts";
import { formatSeed, parseSeed, type Seed } from "../seed.ts";
import { isNodeName, splitList } from "./network-kinds.ts";
import { accept, integer, refuse, type ValueKind } from "./value-kinds.ts";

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
  range: `${EXPECTED_MEMBERS_MIN} to ${EXPECTED_MEMBERS_MAX}`,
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
    return words.length < EXPECTED_MEMBERS_MIN || words.length > EXPECTED_MEMBERS_MAX
      ? refuse(`argument must be ${EXPECTED_MEMBERS_MIN} to ${EXPECTED_MEMBERS_MAX} names`)
      : accept(words);
  },
  print: (value) =>
    value === null ? "" : typeof value === "number" ? String(value) : value.join(","),
};

/** Empty means none. */
export const joinToken: ValueKind<string> = {
  label: "text",
  range: `at least ${JOIN_TOKEN_LENGTH_MIN} characters`,
  manyWords: false,
  parse: (value) =>
    value === "" || value.length >= JOIN_TOKEN_LENGTH_MIN
      ? accept(value)
      : refuse(
          `argument must have at least ${JOIN_TOKEN_LENGTH_MIN} characters, such as the output ` +
            "of `openssl rand -hex 32`",
        ),
  print: (value) => value,
};
