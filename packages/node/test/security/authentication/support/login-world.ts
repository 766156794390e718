/** An authenticator with fake users, hashing and time. */
import { Authenticator } from "../../../../src/security/authentication/authenticator.ts";
import type {
  LoginAttempt,
  RehashProposal,
} from "../../../../src/security/authentication/authenticator.ts";
import type { AuthenticationResult } from "../../../../src/security/authentication/authentication-result.ts";
import {
  AuthThrottle,
  THROTTLE_SETTINGS_DEFAULT,
} from "../../../../src/security/authentication/auth-throttle.ts";
import { silentLogger } from "../../../../src/platform/logging/server-logger.ts";
import { FakeHashing } from "./fake-hashing.ts";
import { FakeUsers } from "./fake-users.ts";
import type { FakeUser } from "./fake-users.ts";
import { VirtualTime } from "./virtual-time.ts";

/** The policy's iteration count. It is small because tests only count iterations. */
export const POLICY = 64;

export class LoginWorld {
  users: FakeUsers;
  readonly hashing: FakeHashing = new FakeHashing();
  readonly time: VirtualTime = new VirtualTime();
  readonly throttle: AuthThrottle = new AuthThrottle(THROTTLE_SETTINGS_DEFAULT);
  readonly rehashes: RehashProposal[] = [];
  /** Resolves when a proposed rehash is committed. */
  agreed: Promise<void> = Promise.resolve();
  /** Messages logged as errors. */
  readonly errors: string[] = [];
  readonly authenticator: Authenticator;
  refusal: string | null = null;
  isProtected = true;
  policy: number = POLICY;
  clusterNowMs = 1_000;

  constructor(users: readonly FakeUser[], cacheEntriesMax = 10_000) {
    this.users = new FakeUsers(...users);
    this.authenticator = new Authenticator({
      users: () => this.users.table,
      credentialsRefusal: () => this.refusal,
      isProtected: () => this.isProtected,
      policyIterations: () => this.policy,
      clusterNowMs: () => this.clusterNowMs,
      hashing: this.hashing,
      throttle: this.throttle,
      monotonicNowMs: () => this.time.nowMs,
      sleep: (ms) => this.time.sleep(ms),
      onRehash: (proposal) => {
        this.rehashes.push(proposal);
        return this.agreed;
      },
      logger: { ...silentLogger, error: (_fields, message) => this.errors.push(message) },
      cacheEntriesMax,
    });
  }

  /** Starts a login, by default from 10.0.0.9. */
  begin(
    name: string,
    password: string,
    from: Partial<LoginAttempt> = {},
  ): AuthenticationResult | Promise<AuthenticationResult> {
    const bytes = Buffer.from(password);
    const attempt = { name, password: bytes, origin: "remote", address: "10.0.0.9" } as const;
    return this.authenticator.authenticate({ ...attempt, ...from });
  }

  /** Returns the reason of a refusal, or else the kind of result. */
  async login(name: string, password: string, from: Partial<LoginAttempt> = {}): Promise<string> {
    const result = await this.begin(name, password, from);
    return result.kind === "refused" ? result.reason : result.kind;
  }
}
