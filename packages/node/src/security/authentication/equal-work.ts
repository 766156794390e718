/**
 * Makes every failed login cost the same number of iterations. Users can have several passwords, or cheaper hashes from an
 * older policy, so the time of a refusal could reveal which users exist. All refusals are therefore padded to the cost of the most
 * expensive user, up to a limit.
 */
import { parseStoredPassword, type StoredPassword, type User, type UserTable } from "@ferrite/acl";

/**
 * The padding limit, as a multiple of the policy's iterations. A user whose passwords cost more in total (five passwords, or an
 * imported hash with a huge count) can be identified by timing. Without the limit, one such user would slow down every refusal.
 */
const EQUAL_WORK_POLICIES_MAX = 4;

export class EqualWork {
  /** User objects are immutable, so their hashes are parsed only once. */
  readonly #candidates = new WeakMap<User, readonly StoredPassword[]>();
  #table: UserTable | null = null;
  #revision = -1;
  #mostIterations = 0;

  /** Returns the user's parsed password hashes. Throws AclError MALFORMED_PASSWORD_HASH. */
  candidatesOf(user: User): readonly StoredPassword[] {
    return this.#candidates.getOrInsertComputed(user, () =>
      user.passwords.map(parseStoredPassword),
    );
  }

  /** Returns the number of dummy iterations to run if none of the candidates matches. */
  paddingFor(
    candidates: readonly StoredPassword[],
    table: UserTable,
    policyIterations: number,
  ): number {
    const bound = policyIterations * EQUAL_WORK_POLICIES_MAX;
    const wanted = Math.max(policyIterations, Math.min(this.#most(table), bound));
    return Math.max(wanted - iterationsOf(candidates), 0);
  }

  #most(table: UserTable): number {
    if (table === this.#table && table.revision === this.#revision) return this.#mostIterations;
    let most = 0;
    for (const user of table.all()) {
      if (user.isEnabled) most = Math.max(most, iterationsOf(this.candidatesOf(user)));
    }
    this.#table = table;
    this.#revision = table.revision;
    this.#mostIterations = most;
    return most;
  }
}

function iterationsOf(candidates: readonly StoredPassword[]): number {
  return candidates.reduce((sum, candidate) => sum + candidate.iterations, 0);
}
