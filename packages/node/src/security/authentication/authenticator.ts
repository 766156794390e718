/**
 * Verifies a user name and password against the cluster's users. All password logins pass through here.
 *
 *   nopass user ---------------------------------------------> accepted immediately
 *   identical check in flight -------------------------------> same outcome
 *   throttle: refuse, or wait for a slot
 *   password in the credential cache ------------------------> accepted immediately
 *   hashing thread: the user's passwords, or padding of equal cost
 *   users changed meanwhile: look the user up again ---------> accepted, refused, or checked against the new passwords
 *
 * An unknown user, a disabled user, a user without passwords and a wrong password get the same error after the same time.
 * Each costs the same number of iterations in a single hashing job (equal-work.ts).
 */
import { isExpired } from "../access-state.ts";
import { hash, randomBytes } from "node:crypto";
import { formatStoredPassword, type User, type UserTable } from "@ferrite/acl";
import type { ClientOrigin } from "../client/client-view.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { AuthenticationResult, RefusalReason } from "./authentication-result.ts";
import type { AuthThrottle, ThrottleTicket } from "./auth-throttle.ts";
import { addressGroup, isLocalOrigin, UNIX_SOCKET_ADDRESS } from "./client-origin.ts";
import { CredentialCache } from "./credential-cache.ts";
import { EqualWork } from "./equal-work.ts";
import type { Hashing, HashingOrder } from "./hashing/hashing-service.ts";
import { isOpenTo } from "./protected-mode.ts";

/** The credentials from AUTH or HELLO. The password's bytes are wiped after use. */
export interface Login {
  /** A byte string. */
  readonly user: string;
  readonly password: Buffer;
  /** The command as the client wrote it, for ACL LOG. */
  readonly command: string;
  /** AUTH was called without a user name. */
  readonly isNameless?: boolean;
}

export interface LoginAttempt {
  /** Byte string (latin1), as in the user table. */
  readonly name: string;
  /** Read before `authenticate` returns and never retained. */
  readonly password: Uint8Array;
  readonly origin: ClientOrigin;
  /** The client's address without the port, or null for a Unix socket. */
  readonly address: string | null;
}

/** Replaces a password hash with a stronger one. It is equivalent to `ACL SETUSER name !old #new` with salted hashes. */
export interface RehashProposal {
  readonly name: string;
  readonly userId: number;
  readonly oldStored: string;
  readonly newStored: string;
}

export interface AuthenticatorOptions {
  readonly users: () => UserTable;
  /** Returns an error while this node's ACL state is not current, or null. */
  readonly credentialsRefusal: () => string | null;
  readonly credentialsDelay?: () => Promise<void> | null;
  /** protected-mode */
  readonly isProtected: () => boolean;
  /** password-hash-iterations */
  readonly policyIterations: () => number;
  /** The cluster clock in Unix milliseconds, which determines when users expire. */
  readonly clusterNowMs: () => number;
  readonly hashing: Hashing;
  readonly throttle: AuthThrottle;
  readonly monotonicNowMs: () => number;
  readonly sleep: (ms: number) => Promise<void>;
  /** Resolves when the proposal's outcome is known. Until then, further logins with that password propose no rehash. */
  readonly onRehash: (proposal: RehashProposal) => Promise<void>;
  readonly logger: ServerLogger;
  /** The capacity of the credential cache. Defaults to 10,000. */
  readonly cacheEntriesMax?: number;
}

export type AuthenticationCounters = Authenticator["counters"];

/** One password check, shared by concurrent identical attempts. */
interface Check {
  readonly attempt: { readonly name: string; readonly origin: ClientOrigin };
  readonly digest: Uint8Array;
  readonly order: HashingOrder;
  readonly ticket: ThrottleTicket | null;
}

const CACHE_ENTRIES_MAX_DEFAULT = 10_000;
/** Limits the checks of a password whose matching hash was replaced in the meantime, for example by a rehash on another node. */
const CHECKS_PER_ATTEMPT_MAX = 3;
const SALT_BYTES = 16;
/** Delays "busy" and "throttled" replies, so that a connection can trigger only a few of them per second. */
const TURNED_AWAY_PAUSE_MS = 250;

export class Authenticator {
  /** Totals since startup, for INFO and metrics. */
  readonly counters = {
    accepted: 0,
    refused: 0,
    /** Attempts that were delayed or refused because of earlier failures. */
    throttled: 0,
    busy: 0,
    failed: 0,
    /** Accepted without hashing. */
    fromCache: 0,
    rehashed: 0,
  };
  readonly #options: AuthenticatorOptions;
  readonly #cache: CredentialCache;
  readonly #equalWork = new EqualWork();
  readonly #inFlight = new Map<string, Promise<AuthenticationResult>>();
  /** Stored hashes for which a rehash is in progress. */
  readonly #rehashing = new Set<string>();

  constructor(options: AuthenticatorOptions) {
    this.#options = options;
    this.#cache = new CredentialCache(options.cacheEntriesMax ?? CACHE_ENTRIES_MAX_DEFAULT);
  }

  /**
   * Checks one attempt, synchronously if the outcome is already known. The promise never rejects.
   * The caller must handle a client that disconnects in the meantime.
   */
  authenticate(attempt: LoginAttempt): AuthenticationResult | Promise<AuthenticationResult> {
    const result = this.#begin(attempt);
    return result instanceof Promise ? result : this.#counted(result);
  }

  /** Call this when the hashing policy changes, so that the next login with each password is verified again. */
  forgetVerified(): void {
    this.#cache.clear();
  }

  /** Includes checks that are waiting for a throttle slot. */
  get checksInFlight(): number {
    return this.#inFlight.size;
  }

  /** Delays the refusal of an unchecked attempt, so that immediate retries cannot saturate the event loop. */
  async #turnedAway(result: AuthenticationResult): Promise<AuthenticationResult> {
    await this.#options.sleep(TURNED_AWAY_PAUSE_MS);
    return this.#counted(result);
  }

  #begin(attempt: LoginAttempt): AuthenticationResult | Promise<AuthenticationResult> {
    const errorText = this.#options.credentialsRefusal();
    if (errorText !== null) return { kind: "unavailable", errorText };
    const open = this.#openUser(attempt);
    if (open !== null) return { kind: "accepted", user: open };

    const digest = hash("sha256", attempt.password, "buffer");
    const isLocal = isLocalOrigin(attempt.origin);
    const address = attempt.origin === "unix" ? UNIX_SOCKET_ADDRESS : addressGroup(attempt.address);
    // Only attempts from the same address share a check, so that each address is charged for its own failures.
    const key = this.#cache.key(`${address} ${attempt.name}`, digest);
    const same = this.#inFlight.get(key);
    if (same !== undefined) {
      digest.fill(0);
      return same.then((result) => this.#counted(result));
    }
    const now = this.#options.monotonicNowMs();
    const admission = isLocal ? null : this.#options.throttle.admit(attempt.name, address, now);
    if (admission?.kind === "refused") {
      digest.fill(0);
      return this.#turnedAway({ kind: "throttled", retryAfterMs: admission.retryAfterMs });
    }
    const waitMs = admission?.waitMs ?? 0;
    const check: Check = {
      attempt: { name: attempt.name, origin: attempt.origin },
      digest,
      order: { lane: isLocal ? "local" : "remote", address },
      ticket: admission?.ticket ?? null,
    };
    const known = waitMs === 0 ? this.#fromCache(check) : null;
    if (known !== null) return this.#settle(check, known);
    if (waitMs > 0) this.counters.throttled++;
    const checking = this.#check(check, waitMs).finally(() => this.#inFlight.delete(key));
    this.#inFlight.set(key, checking);
    return checking.then((result) => this.#counted(result));
  }

  async #check(check: Check, waitMs: number): Promise<AuthenticationResult> {
    let result: AuthenticationResult = { kind: "failed" };
    try {
      if (waitMs > 0) await this.#options.sleep(waitMs);
      if (check.ticket !== null) this.#options.throttle.begin(check.ticket);
      result = this.#fromCache(check) ?? (await this.#hashAndCompare(check));
      if (result.kind === "busy") await this.#options.sleep(TURNED_AWAY_PAUSE_MS);
    } catch (error) {
      this.#options.logger.error({ err: error }, "a password could not be checked");
    }
    return this.#settle(check, result);
  }

  async #hashAndCompare(check: Check): Promise<AuthenticationResult> {
    const { hashing, policyIterations } = this.#options;
    for (let round = 1; round <= CHECKS_PER_ATTEMPT_MAX; round++) {
      const table = this.#options.users();
      const user = table.get(check.attempt.name);
      const reason = this.#unusable(user);
      const usable = reason === null ? user! : null;
      const candidates = usable === null ? [] : this.#equalWork.candidatesOf(usable);
      const outcome = await hashing.run(
        {
          kind: "verify",
          digest: new Uint8Array(check.digest),
          candidates,
          paddingIterations: this.#equalWork.paddingFor(candidates, table, policyIterations()),
        },
        { ...check.order, isAnswered: () => this.#known(check) !== null },
      );
      if (outcome.kind === "busy" || outcome.kind === "failed") return outcome;
      // A slow command may have delayed the confirmation that the ACL state is current. Wait for it instead of refusing
      // the login.
      await this.#options.credentialsDelay?.();
      if (outcome.kind === "answered") {
        const known = this.#fromCache(check);
        if (known !== null) return known;
        continue;
      }
      const index = outcome.kind === "verified" ? outcome.index : -1;
      if (usable === null || index < 0)
        return { kind: "refused", reason: reason ?? "wrong-password" };
      const result = this.#acceptIfStillStored(check, usable.passwords[index]);
      if (result !== null) return result;
    }
    return { kind: "refused", reason: "wrong-password" };
  }

  /** The users may have changed during hashing. Returns null if the user no longer has the hash that matched. */
  #acceptIfStillStored(check: Check, stored: string): AuthenticationResult | null {
    const errorText = this.#options.credentialsRefusal();
    if (errorText !== null) return { kind: "unavailable", errorText };
    const table = this.#options.users();
    const user = table.get(check.attempt.name);
    const reason = this.#unusable(user);
    if (reason !== null) return { kind: "refused", reason };
    if (!user!.passwords.includes(stored)) return null;
    this.#cache.remember(user!.id, check.digest, stored);
    this.#rehashWhenCheap(user!, stored, check);
    return { kind: "accepted", user: user! };
  }

  /** Returns the outcome without hashing if the password was verified recently, or null. */
  #fromCache(check: Check): AuthenticationResult | null {
    const known = this.#known(check);
    if (known === null) return null;
    // The ACL state may have become stale while the attempt was waiting.
    const errorText = this.#options.credentialsRefusal();
    if (errorText !== null) return { kind: "unavailable", errorText };
    this.counters.fromCache++;
    this.#rehashWhenCheap(known.user, known.stored, check);
    return { kind: "accepted", user: known.user };
  }

  #known(check: Check): { readonly user: User; readonly stored: string } | null {
    const user = this.#options.users().get(check.attempt.name);
    if (user === undefined || this.#unusable(user) !== null) return null;
    const stored = this.#cache.find(user, check.digest);
    return stored === undefined ? null : { user, stored };
  }

  #openUser(attempt: LoginAttempt): User | null {
    const user = this.#options.users().get(attempt.name);
    if (user === undefined || isExpired(user, this.#options)) return null;
    return isOpenTo(user, attempt.origin, this.#options.isProtected()) ? user : null;
  }

  /** Returns the reason why this user cannot log in with any password, or null. */
  #unusable(user: User | undefined): RefusalReason | null {
    if (user === undefined) return "no-such-user";
    if (!user.isEnabled) return "disabled";
    if (isExpired(user, this.#options)) return "expired";
    return user.passwords.length === 0 ? "no-password" : null;
  }

  #settle(check: Check, result: AuthenticationResult): AuthenticationResult {
    check.digest.fill(0);
    if (check.ticket !== null) {
      const outcome =
        result.kind === "accepted" ? "success" : result.kind === "refused" ? "failure" : "unknown";
      this.#options.throttle.settle(check.ticket, outcome, this.#options.monotonicNowMs());
    }
    return result;
  }

  #counted(result: AuthenticationResult): AuthenticationResult {
    if (result.kind !== "unavailable") this.counters[result.kind]++;
    return result;
  }

  /** Upgrades a hash that is weaker than the policy. That is possible only during a login, when the password is available. */
  #rehashWhenCheap(user: User, stored: string, check: Check): void {
    const iterations = this.#options.policyIterations();
    const position = user.passwords.indexOf(stored);
    if (this.#equalWork.candidatesOf(user)[position].iterations >= iterations) return;
    if (this.#rehashing.has(stored)) return;
    this.#rehashing.add(stored);
    void this.#rehash(user, stored, check, iterations);
  }

  async #rehash(user: User, oldStored: string, check: Check, iterations: number): Promise<void> {
    const digest = new Uint8Array(check.digest);
    const salt = randomBytes(SALT_BYTES);
    const order: HashingOrder = {
      lane: "background",
      address: check.order.address,
      // Skip the job if another node has rehashed the password or it was removed.
      isAnswered: () => !this.#options.users().get(user.name)?.passwords.includes(oldStored),
    };
    const outcome = await this.#options.hashing.run(
      { kind: "derive", digest, salt, iterations },
      order,
    );
    if (outcome.kind === "derived") {
      const newStored = formatStoredPassword({ salt, iterations, hash: outcome.hash });
      this.counters.rehashed++;
      await this.#options.onRehash({ name: user.name, userId: user.id, oldStored, newStored });
    }
    // If the rehash failed, the next login tries again.
    this.#rehashing.delete(oldStored);
  }
}
