/**
 * The size limits of users. They decide whether a change is applied, so they must be equal on all nodes. They are therefore constants
 * of the release, not settings.
 */

const KIB = 1024;

export const DEFAULT_ACL_LIMITS = {
  /** Includes the default user. */
  usersMax: 10_000,
  /** Generous, because certificates identify users by URIs and DNS names, which can be long. */
  nameBytesMax: 512,
  /** Command rules, key patterns and channel patterns of one user, over all its selectors. */
  rulesPerUserMax: 1_024,
  /** The length of one key or channel pattern. Matching a key costs at most its length times this. */
  patternBytesMax: 1_024,
  selectorsPerUserMax: 32,
  /** Small, because a failed login computes one slow hash per password. */
  passwordsPerUserMax: 16,
  /** Bytes of a user's line. */
  userBytesMax: 64 * KIB,
  /** The total size of all users' lines, which must fit easily into a snapshot's header (32 MiB). */
  tableBytesMax: 8 * KIB * KIB,
};

export type AclLimits = Readonly<typeof DEFAULT_ACL_LIMITS>;

/** Used for restoring, because state that was once accepted must never be refused. */
export const NO_LIMITS = Object.fromEntries(
  Object.keys(DEFAULT_ACL_LIMITS).map((name) => [name, Infinity]),
) as AclLimits;
