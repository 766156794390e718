/**
 * Feature levels decide what members may write to the log, and which rules apply to an entry. A release that adds a
 * kind of entry or changes what apply stores has one new level, and one constant here. The leader raises the cluster
 * to a level with a log entry, once every member has announced support for it.
 *
 * A test of `LEVEL_0_5` keeps a cluster with members of the previous release consistent. The rules of earlier
 * releases matter only when their logs are replayed, and they live in the folder `replay/`.
 */

/** The level of a new cluster until its first leader raises it. */
export const FEATURE_LEVEL_MIN = 0;

/** The unnumbered first release. No release had the levels 2 to 8. */
export const LEVEL_FIRST_RELEASE = 1;
export const LEVEL_0_1 = 9;
export const LEVEL_0_2 = 10;
export const LEVEL_0_3 = 11;
export const LEVEL_0_4 = 12;
export const LEVEL_0_5 = 13;

/** The highest level this version understands. */
export const FEATURE_LEVEL_MAX = 13;

/**
 * The level of the latest release, from which a rolling upgrade starts. Peers below it are refused, and clients cannot
 * write until the cluster has reached it. Everything added since then needs a higher level.
 */
export const RELEASED_LEVEL = 12;
