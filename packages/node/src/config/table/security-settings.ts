/** The settings of authentication, ACLs and HTTP tokens. */
import { DEFAULT_ITERATIONS } from "@ferrite/acl";
import { MINUTE_MS, HOUR_MS, settingGroup } from "./setting.ts";
import { path, integer, permissions, choice, yesNo, bearerToken } from "../kinds/value-kinds.ts";

export const SECURITY_SETTINGS = settingGroup("security", {
  protectedMode: {
    name: "protected-mode",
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
    kind: path,
    defaultMeaning: "none",
    about:
      "Path of a Unix socket for local clients, in addition to the TCP port. A stale socket is " +
      "replaced; any other file at that path is an error.",
  },
  unixSocketPermissions: {
    name: "unixsocketperm",
    kind: permissions,
    defaultText: "700",
    about:
      "Permissions of the Unix socket, in octal. They are applied before any client can connect.",
  },
  unauthenticatedClientsMax: {
    name: "unauthenticated-clients-max",
    kind: integer({ min: 1, max: 4294967295 }),
    defaultText: "1000",
    about:
      "Maximum number of connections that have not yet authenticated; further ones are " +
      "rejected. Local clients are not counted.",
    live: true,
  },
  unauthenticatedClientsPerAddressMax: {
    name: "unauthenticated-clients-per-address-max",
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
    kind: integer({ min: 0, max: HOUR_MS }),
    defaultText: "10000",
    about:
      "Time within which a client must authenticate before it is disconnected, not counting the " +
      "time the node takes to check a password. 0 means no limit.",
    live: true,
  },
  authThrottle: {
    name: "auth-throttle",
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
    kind: integer({ min: 100, max: 10 * MINUTE_MS }),
    defaultText: "10000",
    about:
      "Maximum delay between login attempts for one user from one address. The maximum delay " +
      "across all users of an address is a tenth of this.",
    live: true,
  },
  authQueueMax: {
    name: "auth-queue-max",
    kind: integer({ min: 1, max: 65_536 }),
    defaultText: "256",
    about:
      "Maximum number of passwords waiting to be hashed, which takes a few tenths of a second " +
      "each. Further logins get an error that asks them to retry. Local logins and user changes " +
      "have separate queues of the same size.",
  },
  authCacheEntriesMax: {
    name: "auth-cache-entries",
    kind: integer({ min: 0, max: 1_000_000 }),
    defaultText: "10000",
    about:
      "Number of successful logins that are cached, so that reconnecting clients skip password " +
      "hashing. An entry is dropped when its password is removed. 0 disables the cache.",
  },
  passwordHashIterations: {
    name: "password-hash-iterations",
    kind: integer({ min: 1_000, max: 10_000_000 }),
    defaultText: String(DEFAULT_ITERATIONS),
    about:
      "PBKDF2-SHA256 iterations for new password hashes. A hash with fewer iterations is " +
      "upgraded cluster-wide when its user logs in. Use less than the default only for tests or " +
      "for random passwords, such as those from ACL GENPASS.",
    live: true,
  },
  /** Null means acl.conf in the data directory. */
  aclFile: {
    name: "aclfile",
    kind: path,
    defaultMeaning: "`acl.conf` in `dir`",
    about:
      "File of users that ACL SAVE writes and ACL LOAD reads. A restart applies the lines that " +
      "have changed since the node's last start.",
  },
  /** This node's value. A cluster-wide value takes precedence. */
  aclNewCommands: {
    name: "acl-new-commands",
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
    kind: yesNo,
    defaultText: "no",
    about:
      "Whether this node rewrites its ACL file after every change to users. The cluster does " +
      "not need the file; this keeps an up-to-date copy for operators and other clusters.",
    live: true,
  },
  aclLogEntriesMax: {
    name: "acllog-max-len",
    kind: integer({ min: 0, max: 100_000 }),
    defaultText: "128",
    about: "Maximum number of entries in ACL LOG.",
    live: true,
  },
  aclMaxStalenessMs: {
    name: "acl-max-staleness-ms",
    kind: integer({ min: 1_000, max: HOUR_MS }),
    defaultText: "10000",
    about:
      "Time without contact with a quorum after which a node rejects all credentials, because " +
      "its ACL rules may be stale. An ACL change reaches every reachable node before it is " +
      "acknowledged, and unreachable nodes stop serving within this time.",
  },
  authToken: {
    name: "auth-token",
    kind: bearerToken,
    defaultMeaning: "none",
    about:
      "Bearer token with full access to the HTTP API. Set it in the environment " +
      "(FERRITE_AUTH_TOKEN), because other users of the machine can see flags. Without this " +
      "setting or auth-token-file, only local clients are served, with the permissions of the " +
      "default user as long as that user needs no password. Health probes and metrics are " +
      "always open.",
    live: true,
    secret: true,
    common: true,
  },
  authTokenFile: {
    name: "auth-token-file",
    kind: path,
    defaultMeaning: "none",
    about:
      "File with named HTTP tokens and their permissions, one per line (see " +
      "docs/reference/http-api.md). Changes take effect within a second, without a restart.",
    live: true,
    common: true,
  },
});

/** A shorter token made of words could be guessed. */
const TOKEN_CHARACTERS_MIN = 16;

export function tokenWarnings({ authToken }: { readonly authToken: string }): string[] {
  if (authToken === "" || authToken.length >= TOKEN_CHARACTERS_MIN) return [];
  return [
    `auth-token has less than ${TOKEN_CHARACTERS_MIN} characters, and can be guessed; generate ` +
      "one: openssl rand -hex 32",
  ];
}
