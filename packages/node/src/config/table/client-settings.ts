/** The settings of the client port, client limits, memory and notifications. */
import { REDIS_VERSION } from "../../engine/commands/redis-version.ts";
import { bindAddresses, hostPort, listenPort } from "../kinds/network-kinds.ts";
import { outputBufferLimits } from "../kinds/output-buffer-kind.ts";
import {
  bytes,
  integer,
  password,
  count,
  eventClasses,
  versionNumber,
} from "../kinds/value-kinds.ts";
import { MEBIBYTE, GIBIBYTE, settingGroup } from "./setting.ts";

const INT_MAX = 2147483647;
const SECONDS_MAX = INT_MAX;
/** Redis allows more, but documents that 10 samples are close to exact. */
const SAMPLES_MAX = 64;

export const CLIENT_SETTINGS = settingGroup("clients", {
  bind: {
    name: "bind",
    kind: bindAddresses,
    defaultText: "127.0.0.1 -::1",
    about:
      "Addresses to listen on for Redis clients. `*` means all IPv4 addresses; a leading `-` " +
      "marks an address as optional.",
    common: true,
  },
  /** Null (written `0`) is no port; 0 (written `auto`) picks a free one. */
  port: {
    name: "port",
    kind: listenPort("none", "0"),
    defaultText: "6379",
    about:
      "TCP port for Redis clients. 0 disables it, as in Redis, so that clients use `tls-port` " +
      "or `unixsocket`. If neither is set, 0 picks a free port, like `auto`.",
    common: true,
  },
  clientAnnounce: {
    name: "client-announce",
    kind: hostPort,
    defaultMeaning:
      "node-address with the port that is open on it; else the first bind address and port",
    about:
      "Address of this node that is announced to clients in CLUSTER NODES, MOVED and INFO. If its " +
      "port is `port`, TLS clients are sent to `tls-port` on the same host.",
  },
  requirepass: {
    name: "requirepass",
    kind: password,
    defaultMeaning: "no password",
    about:
      "Password of the default user. Set it in FERRITE_REQUIREPASS or the configuration file, " +
      "because other users of the machine can see flags.",
    live: true,
    secret: true,
    common: true,
  },
  maxClients: {
    name: "maxclients",
    kind: integer({ min: 1, max: 4294967295 }),
    defaultText: "10000",
    about:
      "Maximum number of connected clients; further connections are rejected with an error. The " +
      "open file limit (ulimit -n), minus 128 reserved for the node, also caps this number.",
    live: true,
    common: true,
  },
  maxClientsReserved: {
    name: "maxclients-reserved",
    kind: integer({ min: 0, max: 1000 }),
    defaultText: "5",
    about:
      "Number of connections beyond maxclients that are reserved for administration, counted " +
      "separately for local and remote clients. They can run server commands (CLIENT, CONFIG, " +
      "ACL, INFO ...); a connection that accesses keys gets the maxclients error and is closed. " +
      "When all slots are in use, a new connection replaces one that has not yet run an " +
      "administrative command.",
    live: true,
  },
  idleTimeoutSeconds: {
    name: "timeout",
    kind: integer({ min: 0, max: SECONDS_MAX }),
    defaultText: "0",
    about:
      "Seconds after which a client that has neither sent nor read anything is disconnected. " +
      "Subscribers, monitors and blocked clients (BLPOP) are exempt. 0 means never.",
    live: true,
  },
  cutOffClientTimeoutMs: {
    name: "cut-off-client-timeout-ms",
    kind: integer({ min: 0, max: INT_MAX }),
    defaultText: "10000",
    about:
      "How long a partitioned node waits before it closes its client connections. The time " +
      "starts when the node begins to reject requests, after acl-max-staleness-ms without " +
      "contact with a quorum, and the node repeats this at the same interval. Clients behind a " +
      "load balancer then reconnect to a healthy node. Set it longer than the balancer takes to " +
      "notice that the node is not ready. 0 means never.",
    live: true,
  },
  tcpKeepaliveSeconds: {
    name: "tcp-keepalive",
    kind: integer({ min: 0, max: SECONDS_MAX }),
    defaultText: "300",
    about: "Seconds of inactivity after which TCP keepalive probes are sent. 0 disables them.",
  },
  protoMaxBulkBytes: {
    name: "proto-max-bulk-len",
    kind: bytes({ min: MEBIBYTE, max: 512 * MEBIBYTE }),
    defaultText: "64mb",
    about:
      "Maximum size of a single command argument. A write must fit in one frame between nodes.",
    live: true,
  },
  clientQueryBufferBytesMax: {
    name: "client-query-buffer-limit",
    kind: bytes({ min: MEBIBYTE, max: 64 * GIBIBYTE }),
    defaultText: "256mb",
    defaultMeaning: "`256mb`, or what `proto-max-bulk-len` needs",
    about:
      "Maximum bytes buffered for one incomplete command. A client that exceeds it is " +
      "disconnected.",
    live: true,
  },
  clientOutputBufferLimits: {
    name: "client-output-buffer-limit",
    kind: outputBufferLimits,
    defaultText: "normal 256mb 0 0 replica 256mb 0 0 pubsub 32mb 8mb 60",
    about:
      "Limits on the replies buffered for a client that does not read them. The client is " +
      "disconnected when it exceeds the hard limit, or stays above the soft limit for the given " +
      "seconds. 0 means no limit. Subscribers use the class `pubsub`. As in Redis, each line of " +
      "a file sets one or more client classes. For Redis replicas only the hard limit of the " +
      "class `replica` counts, and it limits how far they may fall behind.",
    live: true,
  },
  maxMemoryBytes: {
    name: "maxmemory",
    kind: bytes({ min: 0, max: Number.MAX_SAFE_INTEGER }),
    defaultText: "0",
    defaultMeaning:
      "half of the memory limit of the container or systemd unit, or else what fits into the machine, without evicting",
    about:
      "Memory limit for keys, values and search indexes. At the limit, keys are evicted " +
      "according to `maxmemory-policy`, or writes that need more memory fail with OOM. 0 means " +
      "no limit. All members store the same keys, so eviction uses the lowest limit of any member. " +
      "CONFIG SET changes it on all nodes, as far as their memory allows.",
    live: true,
    common: true,
  },
  maxMemorySamples: {
    name: "maxmemory-samples",
    kind: integer({ min: 1, max: SAMPLES_MAX }),
    defaultText: "5",
    about:
      "Number of keys sampled for each eviction. More samples give a better choice and cost " +
      "more CPU time.",
    live: true,
  },
  lfuLogFactor: {
    name: "lfu-log-factor",
    kind: integer({ min: 0, max: INT_MAX }),
    defaultText: "10",
    about:
      "How slowly a key's access counter grows under an lfu policy (OBJECT FREQ). With 10, the " +
      "counter reaches its maximum of 255 after a million accesses.",
    live: true,
  },
  lfuDecayMinutes: {
    name: "lfu-decay-time",
    kind: integer({ min: 0, max: INT_MAX }),
    defaultText: "1",
    about:
      "Minutes without an access after which a key's lfu counter decreases by one. 0 means " +
      "never.",
    live: true,
  },
  announcedRedisVersion: {
    name: "announce-redis-version",
    kind: versionNumber,
    defaultText: REDIS_VERSION,
    about:
      "The Redis version that INFO and HELLO report, for clients that insist on a certain version. " +
      "It changes no other reply, and scripts do not see it.",
    live: true,
  },
  replicaRedisVersion: {
    name: "repl-redis-version",
    kind: versionNumber,
    defaultText: "8.8.0",
    about:
      "The version of the Redis replicas of this node, which they do not announce. Expiring set members " +
      "and `BLESS` need 8.12, and an older replica is refused while they exist.",
    live: true,
  },
  /** The bits of engine/commands/key-event.ts. */
  notifyKeyspaceEvents: {
    name: "notify-keyspace-events",
    kind: eventClasses,
    defaultMeaning: "none",
    about:
      "Which keyspace events are published to this node's clients, on `__keyspace@0__:<key>` " +
      "(K) and `__keyevent@0__:<event>` (E). The letters are the same as in Redis. A node " +
      "notifies its clients of all writes, whichever node received them. `CONFIG SET` changes it " +
      "on all nodes, and that value then takes precedence over their configuration, also after a " +
      "restart.",
    live: true,
  },
  trackingKeysMax: {
    name: "tracking-table-max-keys",
    kind: count,
    defaultText: "1000000",
    about:
      "Maximum number of keys that this node tracks for client-side caching (CLIENT TRACKING). " +
      "Beyond it, the oldest keys are dropped and clients receive invalidations for them. 0 " +
      "means no limit.",
    live: true,
  },
});
