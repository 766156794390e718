/** The settings of the port for clients and of what a client may take: a part of the table in schema.ts. */
import { ANNOUNCED_VERSIONS, REDIS_VERSION } from "../../engine/commands/redis-version.ts";
import { bindAddresses, hostPort, listenPort } from "../kinds/network-kinds.ts";
import { outputBufferLimits } from "../kinds/output-buffer-kind.ts";
import { bytes, choice, integer, password } from "../kinds/value-kinds.ts";
import type { SettingValues } from "../setting-values.ts";
import type { Setting } from "./setting.ts";

const MEBIBYTE = 1024 ** 2;
const GIBIBYTE = 1024 ** 3;
const INT_MAX = 2147483647;
const SECONDS_MAX = INT_MAX;
/** Redis takes more, and says itself that 10 come close to the truth. */
const SAMPLES_MAX = 64;

type ClientField =
  | "bind"
  | "port"
  | "clientAnnounce"
  | "requirepass"
  | "maxClients"
  | "maxClientsReserved"
  | "idleTimeoutSeconds"
  | "cutOffClientTimeoutMs"
  | "tcpKeepaliveSeconds"
  | "protoMaxBulkBytes"
  | "clientQueryBufferBytesMax"
  | "clientOutputBufferLimits"
  | "maxMemoryBytes"
  | "maxMemorySamples"
  | "lfuLogFactor"
  | "lfuDecayMinutes"
  | "announcedRedisVersion";

export const CLIENT_SETTINGS: {
  readonly [Field in ClientField]: Setting<SettingValues[Field]>;
} = {
  bind: {
    name: "bind",
    group: "clients",
    kind: bindAddresses,
    defaultText: "127.0.0.1 -::1",
    about:
      "Interfaces that Redis clients connect to. `*` is every IPv4 address; a leading `-` marks one that may be missing.",
    common: true,
  },
  port: {
    name: "port",
    group: "clients",
    kind: listenPort("none", "0"),
    defaultText: "6379",
    about:
      "TCP port for Redis clients. 0 opens none, as in Redis: clients come over `tls-port` or `unixsocket`. Where there is neither, 0 is a free one, like `auto`.",
    common: true,
  },
  clientAnnounce: {
    name: "client-announce",
    group: "clients",
    kind: hostPort,
    defaultText: "",
    defaultMeaning: "the first bind address and port",
    about: "Address that clients are told to reach this node at, in CLUSTER NODES and INFO.",
  },
  requirepass: {
    name: "requirepass",
    group: "clients",
    kind: password,
    defaultText: "",
    defaultMeaning: "no password",
    about:
      "Password of the default user. Best given by FERRITE_REQUIREPASS or the file: other users of the machine can see flags.",
    live: true,
    secret: true,
    common: true,
  },
  maxClients: {
    name: "maxclients",
    group: "clients",
    kind: integer({ min: 1, max: 4294967295 }),
    defaultText: "10000",
    about:
      "Clients connected at the same time; further ones are refused with an error. There are never more than open files allow (ulimit -n), of which 128 are kept for the node itself.",
    live: true,
    common: true,
  },
  maxClientsReserved: {
    name: "maxclients-reserved",
    group: "clients",
    kind: integer({ min: 0, max: 1000 }),
    defaultText: "5",
    about:
      "Clients let in beyond maxclients to administer the node: so many from this machine, and as many from elsewhere. They can run commands about the server (CLIENT, CONFIG, ACL, INFO ...); one that reads or writes keys is told that maxclients are there and closed. When all places are taken, a client that has not run an administrator's command yet makes room for the next.",
    live: true,
  },
  idleTimeoutSeconds: {
    name: "timeout",
    group: "clients",
    kind: integer({ min: 0, max: SECONDS_MAX }),
    defaultText: "0",
    about:
      "Seconds after which a client that has neither sent nor taken anything is disconnected. Subscribers, monitors and clients that wait (BLPOP) stay. 0 means never.",
    live: true,
  },
  cutOffClientTimeoutMs: {
    name: "cut-off-client-timeout-ms",
    group: "clients",
    kind: integer({ min: 0, max: INT_MAX }),
    defaultText: "0",
    about:
      "When a node has served nobody for this long, as it has had no contact with a majority for acl-max-staleness-ms, it closes the connections of its clients, and again each time that it has passed: they connect anew, behind a balancer to a node that serves. To be longer than the balancer needs to see that the node is not ready. 0 means never; the container image sets 10000.",
    live: true,
  },
  tcpKeepaliveSeconds: {
    name: "tcp-keepalive",
    group: "clients",
    kind: integer({ min: 0, max: SECONDS_MAX }),
    defaultText: "300",
    about: "Seconds after which a silent connection is probed. 0 turns probing off.",
  },
  protoMaxBulkBytes: {
    name: "proto-max-bulk-len",
    group: "clients",
    kind: bytes({ min: MEBIBYTE, max: 512 * MEBIBYTE }),
    defaultText: "64mb",
    about: "Largest single argument of a command. One write has to fit in one frame between nodes.",
    live: true,
  },
  clientQueryBufferBytesMax: {
    name: "client-query-buffer-limit",
    group: "clients",
    kind: bytes({ min: MEBIBYTE, max: 64 * GIBIBYTE }),
    defaultText: "256mb",
    defaultMeaning: "`256mb`, or what `proto-max-bulk-len` needs",
    about:
      "Bytes of one unfinished command that a client may have sent; beyond it the client is closed.",
    live: true,
  },
  clientOutputBufferLimits: {
    name: "client-output-buffer-limit",
    group: "clients",
    kind: outputBufferLimits,
    defaultText: "normal 256mb 0 0 pubsub 32mb 8mb 60",
    about:
      "Bytes of replies that may wait for a client that does not read; beyond them the client is closed, and beyond the soft limit after the seconds behind it. 0 means no limit. Subscribers are the class `pubsub`. As in Redis each line of a file sets one class of clients or several; that of `replica` is shown and has no clients here.",
    live: true,
  },
  maxMemoryBytes: {
    name: "maxmemory",
    group: "clients",
    kind: bytes({ min: 0, max: Number.MAX_SAFE_INTEGER }),
    defaultText: "0",
    about:
      "Memory for keys and values. When it is reached, keys are evicted as `maxmemory-policy` says, or writes that need more are refused with OOM. 0 means no limit. Evictions go by the lowest limit of all members, as all hold the same keys.",
    live: true,
  },
  maxMemorySamples: {
    name: "maxmemory-samples",
    group: "clients",
    kind: integer({ min: 1, max: SAMPLES_MAX }),
    defaultText: "5",
    about:
      "Keys that are looked at for each that is evicted: more make a better choice and more work.",
    live: true,
  },
  lfuLogFactor: {
    name: "lfu-log-factor",
    group: "clients",
    kind: integer({ min: 0, max: INT_MAX }),
    defaultText: "10",
    about:
      "How slowly the counter of a key's uses grows under an lfu policy (OBJECT FREQ): with 10, a million uses bring it to its end of 255.",
    live: true,
  },
  lfuDecayMinutes: {
    name: "lfu-decay-time",
    group: "clients",
    kind: integer({ min: 0, max: INT_MAX }),
    defaultText: "1",
    about: "Minutes without a use after which that counter falls by one. 0 means never.",
    live: true,
  },
  announcedRedisVersion: {
    name: "announce-redis-version",
    group: "clients",
    kind: choice(ANNOUNCED_VERSIONS, { "7.0": REDIS_VERSION, "7.4": "7.4.0" }),
    defaultText: REDIS_VERSION,
    about:
      "The version of Redis that INFO and HELLO name. Some clients keep what Ferrite has for servers of 7.4 or later, as redis-py and Jedis do their caches. Commands and replies stay as they are.",
    live: true,
  },
};
