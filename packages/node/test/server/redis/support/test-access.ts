/** Access control with a local user table. Changes apply at once, and passwords are hashed cheaply in this thread. */
import { createUserTable, type ApplyOutcome, type UsersChange, type UserTable } from "@ferrite/acl";
import { createAccess, type Access } from "../../../../src/security/authorization/create-access.ts";
import type { EarlyLogins } from "../../../../src/security/authorization/early-logins.ts";
import { AclLog } from "../../../../src/security/authorization/acl-log.ts";
import type { AuditEvent, AuditTrail } from "../../../../src/security/audit/audit-trail.ts";
import { commandCatalogue } from "../../../../src/engine/commands/registry/catalogue.ts";
import type { CommandTable } from "../../../../src/engine/commands/registry/table.ts";
import type { AccessState, UsersOutcome } from "../../../../src/security/access-state.ts";
import type { UsersProposal } from "../../../../src/engine/state-machine/internal-writes.ts";
import { Authenticator } from "../../../../src/security/authentication/authenticator.ts";
import { AuthThrottle } from "../../../../src/security/authentication/auth-throttle.ts";
import { runHashingJob } from "../../../../src/security/authentication/hashing/hashing-job.ts";
import type { Hashing } from "../../../../src/security/authentication/hashing/hashing-service.ts";
import { PasswordHasher } from "../../../../src/security/authentication/password-hasher.ts";
import type { ClientView } from "../../../../src/security/client/client-view.ts";
import { collectingLogger } from "./test-logger.ts";
import type { CertificateUserSettings } from "../../../../src/security/authorization/access-parts.ts";

export const TEST_ITERATIONS = 1000;

/** The ACL state of a fake single-node cluster. */
export class LocalAccessState implements AccessState {
  readonly #users: UserTable;
  readonly #listeners = new Set<(change: UsersChange | null, index: number) => void>();
  refusal: string | null = null;
  delay: Promise<void> | null = null;
  index = 10;

  constructor(users: UserTable) {
    this.#users = users;
  }

  users(): UserTable {
    return this.#users;
  }

  credentialsRefusal(): string | null {
    return this.refusal;
  }

  credentialsDelay(): Promise<void> | null {
    return this.delay;
  }

  propose(
    proposal: UsersProposal,
    _actorId: number | null,
    done: (outcome: UsersOutcome) => void,
  ): void {
    setImmediate(() => {
      const outcome = this.apply(proposal);
      const { index } = this;
      // Replies asynchronously, because a real cluster waits for the other members to apply the change.
      setImmediate(() => done(outcome.ok ? { ...outcome, index } : outcome));
    });
  }

  apply(proposal: UsersProposal): ApplyOutcome {
    const outcome = this.#apply(proposal);
    this.index++;
    if (outcome.ok && outcome.change !== null) {
      for (const listener of this.#listeners) listener(outcome.change, this.index);
    }
    return outcome;
  }

  #apply(proposal: UsersProposal): ApplyOutcome {
    switch (proposal.kind) {
      case "set":
        return this.#users.setUser(proposal.name, proposal.rules, 0);
      case "delete":
        return this.#users.deleteUsers(proposal.names);
      case "replace":
        return this.#users.replaceAll(proposal.lines, 0);
      case "policy":
        return this.#users.setCommandPolicy(proposal);
      case "seed":
      default:
        return this.#users.seed(proposal.lines, 0);
    }
  }

  onUsersChanged(listener: (change: UsersChange | null, index: number) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

class InlineHashing implements Hashing {
  #released: Promise<void> = Promise.resolve();

  readonly run: Hashing["run"] = async (job) => {
    await this.#released;
    await new Promise((resolve) => setImmediate(resolve));
    return runHashingJob(job);
  };

  /** Pauses hashing until the returned function is called. */
  hold(): () => void {
    let release: () => void;
    this.#released = new Promise((resolve) => (release = resolve));
    return () => release();
  }
}

export interface TestAccess extends Access {
  readonly state: LocalAccessState;
  readonly hashing: InlineHashing;
  /** The recorded audit events. */
  readonly events: AuditEvent[];
  readonly audit: AuditTrail & { refusalText: string | null };
}

export function testAccess(
  table: CommandTable,
  options: {
    readonly clients: () => Iterable<ClientView>;
    readonly checking: (client: ClientView, begins: boolean) => void;
    readonly nowMs: () => number;
    readonly earlyLogins?: EarlyLogins | undefined;
    readonly isProtected: () => boolean;
    readonly certificateUser?: () => CertificateUserSettings;
  },
): TestAccess {
  const catalogue = commandCatalogue(table);
  const state = new LocalAccessState(createUserTable(catalogue));
  const events: AuditEvent[] = [];
  const audit = {
    refusalText: null as string | null,
    record: (event: AuditEvent): void => void events.push(event),
    refusal(): string | null {
      return this.refusalText;
    },
  };
  const hashing = new InlineHashing();
  const authenticator = new Authenticator({
    users: () => state.users(),
    credentialsRefusal: () => state.credentialsRefusal(),
    isProtected: options.isProtected,
    policyIterations: () => TEST_ITERATIONS,
    clusterNowMs: options.nowMs,
    hashing,
    throttle: new AuthThrottle({ isEnabled: false, maxDelayMs: 1 }),
    monotonicNowMs: () => performance.now(),
    sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
    onRehash: () => Promise.resolve(),
    logger: collectingLogger([]),
  });
  const access = createAccess({
    state,
    table,
    catalogue,
    authenticator,
    ...(options.earlyLogins === undefined ? {} : { earlyLogins: options.earlyLogins }),
    hasher: new PasswordHasher(hashing, () => TEST_ITERATIONS),
    log: new AclLog(() => 128),
    file: {
      save: () => Promise.resolve("ERR no file in this test"),
      read: () => Promise.resolve({ ok: false, errorText: "ERR no file in this test" }),
    },
    audit,
    logger: collectingLogger([]),
    clients: options.clients,
    certificateUser:
      options.certificateUser ?? (() => ({ tlsAuthClientsUser: "off", tlsAuthClientsUserMap: [] })),
    loginFacts: () => [],
    checking: options.checking,
    clusterNowMs: options.nowMs,
    nowMs: options.nowMs,
  });
  return { ...access, state, events, audit, hashing };
}
