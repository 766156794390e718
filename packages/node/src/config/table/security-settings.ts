/** The settings about who is let in: a part of the table in schema.ts. */
import { DEFAULT_ITERATIONS } from "@ferrite/acl";
import type { NodeConfig } from "../node-config.ts";
import type { Setting } from "./setting.ts";
import { path } from "../kinds/path-kind.ts";
import { integer, permissions, choice, yesNo } from "../kinds/value-kinds.ts";

type SecurityField =
  | "protectedMode"
  | "unixSocket"
  | "unixSocketPermissions"
  | "unauthenticatedClientsMax"
  | "unauthenticatedClientsPerAddressMax"
  | "authTimeoutMs"
  | "authThrottle"
  | "authThrottleMaxDelayMs"
  | "authQueueMax"
  | "authCacheEntriesMax"
  | "passwordHashIterations"
  | "aclFile"
  | "aclNewCommands"
  | "aclAutoSave"
  | "aclLogEntriesMax"
  | "aclMaxStalenessMs";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

export const SECURITY_SETTINGS: {
  readonly [Field in SecurityField]: Setting<NodeConfig[Field]>;
} = {
  protectedMode: {
    name: "protected-mode",
    group: "security",
    kind: yesNo,
    defaultText: "yes",
    about:
      "While no user has a password, only local clients (loopback or Unix socket) are served. " +
      "Once a user has one, remote clients can connect and must authenticate; a default user " +
      "without a password remains available only locally. `no` lets any client connect as that " +
      "user, as in Redis.",
    live: true,
    common: true,
  },
  unixSocket: {
    name: "unixsocket",
    group: "security",
    kind: path,
    defaultText: "",
    defaultMeaning: "none",
    about:
      "Path of a Unix socket for local clients, in addition to the TCP port. A stale socket is " +
      "replaced; any other file at that path is an error.",
  },
  unixSocketPermissions: {
    name: "unixsocketperm",
    group: "security",
    kind: permissions,
    defaultText: "700",
    about:
      "Permissions of the Unix socket, in octal. They are applied before any client can connect.",
  },
  unauthenticatedClientsMax: {
    name: "unauthenticated-clients-max",
    group: "security",
    kind: integer({ min: 1, max: 4294967295 }),
    defaultText: "1000",
    about:
      "Maximum number of connections that have not yet authenticated; further ones are " +
      "rejected. Local clients are not counted.",
    live: true,
  },
  unauthenticatedClientsPerAddressMax: {
    name: "unauthenticated-clients-per-address-max",
    group: "security",
    kind: integer({ min: 1, max: 4294967295 }),
    defaultText: "500",
    about:
      "Maximum number of unauthenticated connections from one address; an IPv6 /64 network " +
      "counts as one address. Keep it below unauthenticated-clients-max, so that one address " +
      "cannot use all slots.",
    live: true,
  },
  authTimeoutMs: {
    name: "auth-timeout-ms",
    group: "security",
    kind: integer({ min: 0, max: HOUR_MS }),
    defaultText: "10000",
    about:
      "Time within which a client must authenticate before it is disconnected, not counting the " +
      "time the node takes to check a password. 0 means no limit.",
    live: true,
  },
  authThrottle: {
    name: "auth-throttle",
    group: "security",
    kind: yesNo,
    defaultText: "yes",
    about:
      "Whether failed logins delay further attempts: for one user from one address after 3 " +
      "failures, starting at 100 ms and doubling, and for all users from one address after 20. " +
      "Local clients and authenticated clients are never delayed.",
    live: true,
  },
  authThrottleMaxDelayMs: {
    name: "auth-throttle-max-delay-ms",
    group: "security",
    kind: integer({ min: 100, max: 10 * MINUTE_MS }),
    defaultText: "10000",
    about:
      "Maximum delay between login attempts for one user from one address. The maximum delay " +
      "across all users of an address is a tenth of this.",
    live: true,
  },
  authQueueMax: {
    name: "auth-queue-max",
    group: "security",
    kind: integer({ min: 1, max: 65_536 }),
    defaultText: "256",
    about:
      "Maximum number of passwords waiting to be hashed, which takes a few tenths of a second " +
      "each. Further logins get an error that asks them to retry. Local logins and user changes " +
      "have separate queues of the same size.",
  },
  authCacheEntriesMax: {
    name: "auth-cache-entries",
    group: "security",
    kind: integer({ min: 0, max: 1_000_000 }),
    defaultText: "10000",
    about:
      "Number of successful logins that are cached, so that reconnecting clients skip password " +
      "hashing. An entry is dropped when its password is removed. 0 disables the cache.",
  },
  passwordHashIterations: {
    name: "password-hash-iterations",
    group: "security",
    kind: integer({ min: 1_000, max: 10_000_000 }),
    defaultText: String(DEFAULT_ITERATIONS),
    about:
      "PBKDF2-SHA256 iterations for new password hashes. A hash with fewer iterations is " +
      "upgraded cluster-wide when its user logs in. Use less than the default only for tests or " +
      "for random passwords, such as those from ACL GENPASS.",
    live: true,
  },
  aclFile: {
    name: "aclfile",
    group: "security",
    kind: path,
    defaultText: "",
    defaultMeaning: "`acl.conf` in `dir`",
    about:
      "File of users that ACL SAVE writes and ACL LOAD reads. At startup it only seeds a " +
      "cluster whose users have never been changed; it never overrides existing users.",
  },
  aclNewCommands: {
    name: "acl-new-commands",
    group: "security",
    kind: choice(["allow", "deny"]),
    defaultText: "allow",
    about:
      "Whether users with `+@all` or a category automatically get the commands that a later " +
      "version adds: all, or none until an administrator sets this again. The setting is " +
      "cluster-wide: CONFIG SET changes it everywhere, and the value in a file applies only " +
      "until then.",
    live: true,
  },
  aclAutoSave: {
    name: "acl-auto-save",
    group: "security",
    kind: yesNo,
    defaultText: "no",
    about:
      "Whether this node rewrites its ACL file after every change to users. The cluster does " +
      "not need the file; this keeps an up-to-date copy for operators and other clusters.",
    live: true,
  },
  aclLogEntriesMax: {
    name: "acllog-max-len",
    group: "security",
    kind: integer({ min: 0, max: 100_000 }),
    defaultText: "128",
    about: "Maximum number of entries in ACL LOG.",
    live: true,
  },
  aclMaxStalenessMs: {
    name: "acl-max-staleness-ms",
    group: "security",
    kind: integer({ min: 1_000, max: HOUR_MS }),
    defaultText: "10000",
    about:
      "Time without contact with a quorum after which a node rejects all credentials, because " +
      "its ACL rules may be stale. An ACL change reaches every reachable node before it is " +
      "acknowledged, and unreachable nodes stop serving within this time.",
  },
};
