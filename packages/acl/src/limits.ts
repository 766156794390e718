/**
 * The size limits of users. They decide whether a change is applied, so they must be equal on all nodes. They are therefore constants
 * of the release, not settings.
 */
export interface AclLimits {
  /** Includes the default user. */
  readonly usersMax: number;
  /** Generous, because certificates identify users by URIs and DNS names, which can be long. */
  readonly nameBytesMax: number;
  /** Command rules, key patterns and channel patterns of one user, over all its selectors. */
  readonly rulesPerUserMax: number;
  /** The length of one key or channel pattern. Matching a key costs at most its length times this. */
  readonly patternBytesMax: number;
  readonly selectorsPerUserMax: number;
  /** Small, because a failed login computes one slow hash per password. */
  readonly passwordsPerUserMax: number;
  /** Bytes of a user's line. */
  readonly userBytesMax: number;
  /** The total size of all users' lines, which must fit easily into a snapshot's header (32 MiB). */
  readonly tableBytesMax: number;
}

const KIB = 1024;

export const DEFAULT_ACL_LIMITS: AclLimits = {
  usersMax: 10_000,
  nameBytesMax: 512,
  rulesPerUserMax: 1_024,
  patternBytesMax: 1_024,
  selectorsPerUserMax: 32,
  passwordsPerUserMax: 16,
  userBytesMax: 64 * KIB,
  tableBytesMax: 8 * KIB * KIB,
};

/** Used for restoring, because state that was once accepted must never be refused. */
export const NO_LIMITS: AclLimits = {
  usersMax: Infinity,
  nameBytesMax: Infinity,
  rulesPerUserMax: Infinity,
  patternBytesMax: Infinity,
  selectorsPerUserMax: Infinity,
  passwordsPerUserMax: Infinity,
  userBytesMax: Infinity,
  tableBytesMax: Infinity,
};
