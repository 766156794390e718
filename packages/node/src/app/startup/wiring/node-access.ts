/** Assembles authentication and authorization on top of the replicated users, and applies changes of their settings. */
import { setTimeout as sleep } from "node:timers/promises";
import type { AclFileUser, PasswordWork, User, UsersChange } from "@ferrite/acl";
import { createAccess, type Access } from "../../../security/authorization/create-access.ts";
import { EarlyLogins } from "../../../security/authorization/early-logins.ts";
import { AclLog } from "../../../security/authorization/acl-log.ts";
import { AccessError } from "../../../security/authorization/errors.ts";
import {
  checkUserLines,
  type SettingsUsers,
} from "../../../security/authorization/settings-users.ts";
import {
  applyChangedUsers,
  fileFingerprints,
} from "../../../security/authorization/changed-users.ts";
import { reportDifferences } from "../../../security/authorization/compare-users.ts";
import type { ConfiguredUsersPort } from "../configured-settings.ts";
import { AppliedConfigFile, type AppliedConfig } from "../identity/applied-config-file.ts";
import { AclFile, aclFilePath } from "../../../security/authorization/acl-file.ts";
import { fileSealing } from "../../../security/authorization/file-sealing.ts";
import { recordsOfApplied } from "../../../security/authorization/users-records.ts";
import { RecoveryService } from "../../../security/user-recovery/recovery-service.ts";
import type { AccessFacts } from "../../../security/authorization/access-parts.ts";
import type { AuthMetricsSource } from "../../../diagnostics/metrics/security-metrics.ts";
import { bootUsers } from "../../../security/authorization/boot-users.ts";
import {
  commandCatalogue,
  type NumberedCatalogue,
} from "../../../engine/commands/registry/catalogue.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import {
  Authenticator,
  type RehashProposal,
} from "../../../security/authentication/authenticator.ts";
import { AuthThrottle } from "../../../security/authentication/auth-throttle.ts";
import { HashingService } from "../../../security/authentication/hashing/hashing-service.ts";
import { PasswordHasher } from "../../../security/authentication/password-hasher.ts";
import { FERRITE_VERSION } from "../../../engine/commands/ferrite-version.ts";
import { LOADING } from "../../../engine/commands/error-texts.ts";
import type { AccessState } from "../../../security/access-state.ts";
import type { RunningNode } from "./running-node.ts";
import type { RespServer } from "../../../server/redis/server.ts";

/** The delay between a change of users and writing the ACL file. */
const AUTO_SAVE_DELAY_MS = 200;

export class NodeAccess {
  readonly access: Access;
  readonly authenticator: Authenticator;
  readonly hashing: HashingService;
  readonly file: AclFile;
  readonly applied: AppliedConfigFile;
  readonly throttle: AuthThrottle;
  readonly recovery: RecoveryService;
  /** The replicated users. It rejects all credentials until the initial users are known. */
  readonly state: AccessState;
  #hasBooted = false;
  readonly #earlyLogins = new EarlyLogins(() => this.#credentialsDelay());
  readonly #endListening: () => void;
  #saveTimer: NodeJS.Timeout | null = null;
  readonly #passwords: PasswordWork;
  readonly #catalogue: NumberedCatalogue;
  readonly #node: RunningNode;
  readonly #server: () => RespServer;
  readonly #config = (): NodeConfig => this.#node.settings.current();

  /** `server` is created later, and is not used before a client connects. */
  constructor(node: RunningNode, server: () => RespServer) {
    const { view, table, audit, atRest, logger } = node;
    const config = this.#config;
    this.#node = node;
    this.#server = server;
    const sealing = fileSealing(atRest, logger);
    this.applied = new AppliedConfigFile(node.fileSystem, config().dataDir, sealing);
    const { access } = view;
    this.state = {
      users: () => access.users(),
      credentialsRefusal: () => access.credentialsRefusal() ?? (this.#hasBooted ? null : LOADING),
      credentialsDelay: () => this.#credentialsDelay(),
      propose: (proposal, actorId, done) => access.propose(proposal, actorId, done),
      onUsersChanged: (listener) => access.onUsersChanged(listener),
    };
    const policyIterations = (): number => config().passwordHashIterations;
    this.hashing = new HashingService({ logger, queueMax: config().authQueueMax });
    this.throttle = new AuthThrottle(throttleSettings(config()));
    this.authenticator = new Authenticator({
      users: () => view.access.users(),
      credentialsRefusal: () => this.state.credentialsRefusal(),
      credentialsDelay: () => this.#credentialsDelay(),
      isProtected: () => config().protectedMode,
      policyIterations,
      clusterNowMs: () => view.logicalNowMs(),
      hashing: this.hashing,
      throttle: this.throttle,
      monotonicNowMs: () => performance.now(),
      sleep: (ms) => sleep(ms),
      onRehash: (proposal) => this.#rehash(proposal),
      logger,
      cacheEntriesMax: config().authCacheEntriesMax,
    });
    const hasher = new PasswordHasher(this.hashing, policyIterations);
    this.#catalogue = commandCatalogue(table);
    this.#passwords = hasher.work(() => view.logicalNowMs());
    this.file = new AclFile({
      path: aclFilePath(config()),
      catalogue: this.#catalogue,
      users: () => view.access.users(),
      passwords: this.#passwords,
      nowMs: () => Date.now(),
      sealing,
      version: FERRITE_VERSION,
      onUsed: (users) => this.#noteFileUsers(users),
    });
    this.recovery = new RecoveryService({
      dataDirectory: config().dataDir,
      state: this.state,
      atRest,
      audit,
      logger,
    });
    this.#endListening = this.state.onUsersChanged((change, index) => {
      this.#saveSoon();
      if (change !== null) this.#record(change, index);
    });
    this.access = createAccess({
      state: this.state,
      table,
      catalogue: this.#catalogue,
      authenticator: this.authenticator,
      earlyLogins: this.#earlyLogins,
      hasher,
      log: new AclLog(() => config().aclLogEntriesMax),
      file: this.file,
      audit,
      logger,
      clients: () => server().clients(),
      checking: ({ id }, begins) => server().admissionControl.checking(id, begins),
      certificateUser: config,
      loginFacts: () => loginFacts(this.loginSource()),
      clusterNowMs: () => view.logicalNowMs(),
      nowMs: () => Date.now(),
    });
  }

  /**
   * Validates the ACL file and `user` lines. Call before serving clients, even if the cluster already has users.
   * @throws AccessError that names the file and line
   */
  async check(): Promise<void> {
    const { aclFile } = this.#config();
    const users = await this.file.parse();
    if (users === null && aclFile !== null) {
      throw new AccessError(
        "ACL_FILE_REFUSED",
        `aclfile ${aclFile} does not exist; correct the path, or leave aclfile out: ACL SAVE then writes acl.conf in dir`,
      );
    }
    checkUserLines(this.#settingsUsers(), this.#catalogue, Date.now());
  }

  #credentialsDelay(): Promise<void> | null {
    return this.#hasBooted ? (this.#node.view.access.credentialsDelay?.() ?? null) : null;
  }

  #settingsUsers(): SettingsUsers {
    const { requirepass, firstUsers = [] } = this.#config();
    return { requirepass, userLines: firstUsers };
  }

  /**
   * Seeds the users of a new cluster, waits for `applyConfig`, and then starts accepting credentials.
   * Resolves early if `signal` aborts. @throws AccessError that names the file and line, or the setting
   */
  async boot(
    signal: AbortSignal,
    applyConfig: (users: ConfiguredUsersPort, last: AppliedConfig | null) => Promise<AppliedConfig>,
  ): Promise<void> {
    const { view, logger } = this.#node;
    const parts = {
      state: view.access,
      file: this.file,
      catalogue: this.#catalogue,
      passwords: this.#passwords,
      settings: this.#settingsUsers(),
      logger,
      signal,
    };
    try {
      const mayDiffer = await bootUsers(parts, () => this.#awaitedFounders());
      const last = this.applied.current;
      const fileUsers = await this.file.parse();
      // Without `aclfile`, the file is only the copy that ACL SAVE has made.
      const configured = this.#config().aclFile === null ? [] : (fileUsers ?? []);
      const { requirepass, userLines } = parts.settings;
      const definitions = [
        requirepass,
        ...[userLines, configured].map((users) => users.map(({ name, rules }) => [name, rules])),
      ];
      const apply: ConfiguredUsersPort["apply"] = (isNewEdit) =>
        applyChangedUsers({ ...parts, isNewEdit }, configured, last?.users ?? null);
      const applied = await applyConfig({ passwords: this.#passwords, definitions, apply }, last);
      signal.throwIfAborted();
      this.applied.save(applied);
      // The comparison runs in the background: verifying passwords is slow, and nothing depends on the result.
      if (mayDiffer) void reportDifferences({ ...parts, fileUsers });
    } catch (error) {
      this.#earlyLogins.end();
      if (signal.aborted) return;
      throw error;
    }
    this.#hasBooted = true;
    this.#earlyLogins.end();
    this.#warnIfNoAdministrator();
    await this.#applyNewCommandsPolicy();
  }

  /** The founders that may still propose a new cluster's users. A node commits the first settings only after its users. */
  #awaitedFounders(): readonly string[] {
    const { replica, links } = this.#node;
    const { settings, keyspace, users } = replica.machine;
    if (users.revision > 0 || settings.revision > 0 || keyspace.size > 0) return [];
    return links.genesis.members
      .map(({ name }) => name)
      .filter((name) => name !== links.self.name && links.network.mayHaveInitialUsers(name));
  }

  #noteFileUsers(fileUsers: readonly AclFileUser[]): void {
    const last = this.applied.current;
    if (last === null || this.#config().aclFile === null) return;
    this.applied.save({ ...last, users: { ...last.users, aclFile: fileFingerprints(fileUsers) } });
  }

  /** Proposes the configured `acl-new-commands` only if the cluster has no policy yet. */
  async #applyNewCommandsPolicy(): Promise<void> {
    const { view, logger } = this.#node;
    const users = view.access.users();
    const isOpen = users.knownCommands === null && this.#config().aclNewCommands === "deny";
    const reason = isOpen ? await this.access.view.setNewCommandsPolicy("deny", null) : null;
    if (reason !== null) logger.warn({ reason }, "acl-new-commands deny is not committed yet");
    const commands = users.newCommands();
    if (commands.length > 0) {
      logger.warn(
        { commands },
        "this version has new commands that users do not get through categories " +
          "(acl-new-commands deny); review them, then run CONFIG SET acl-new-commands again",
      );
    }
  }

  /** Audits a change of users, except during log replay. */
  #record(change: UsersChange, index: number): void {
    const { audit, view } = this.#node;
    if (view.isCatchingUp()) return;
    for (const event of recordsOfApplied(change, index)) audit.record(event);
    // The initial users are checked at the end of `boot`.
    if (change.kind === "seed") return;
    const former = [...change.removed, ...change.changed.flatMap(({ before }) => before ?? [])];
    if (former.some((user) => this.#isAdministrator(user))) this.#warnIfNoAdministrator();
  }

  #warnIfNoAdministrator(): void {
    const { view, logger } = this.#node;
    const users = view.access.users().all();
    if (users.some((user) => this.#isAdministrator(user))) return;
    logger.warn(
      {},
      "the cluster has no administrator: no user can log in and run ACL SETUSER; to create one, " +
        "run `ferrite user recover NAME --config FILE` on a member's machine",
    );
  }

  /** A user who can log in and run ACL SETUSER can grant every other permission. */
  #isAdministrator(user: User): boolean {
    const hasLogin =
      user.hasNoPassword ||
      user.passwords.length > 0 ||
      this.#config().tlsAuthClientsUser !== "off";
    const setUser = this.#catalogue.find("acl|setuser");
    return user.isEnabled && hasLogin && setUser !== undefined && user.mayRun(setUser.id);
  }

  /** Implements `acl-auto-save`. A burst of changes causes one write. */
  #saveSoon(): void {
    const { logger } = this.#node;
    if (!this.#config().aclAutoSave || this.#saveTimer !== null) return;
    this.#saveTimer = setTimeout(() => {
      this.#saveTimer = null;
      void this.file.save().then((errorText) => {
        if (errorText !== null) logger.warn({ reason: errorText }, "the ACL file was not written");
      });
    }, AUTO_SAVE_DELAY_MS);
  }

  applyConfig(config: NodeConfig, changed: ReadonlySet<keyof NodeConfig>): void {
    if (changed.has("passwordHashIterations")) this.authenticator.forgetVerified();
    this.throttle.configure(throttleSettings(config));
  }

  /** The login statistics for metrics and INFO. */
  loginSource(): AuthMetricsSource {
    return {
      counters: this.authenticator.counters,
      delayedUsers: () => this.throttle.delayedUsers,
      delayedAddresses: () => this.throttle.delayedAddresses,
      hashingQueue: () => this.hashing.waiting,
      hashingRestarts: () => this.hashing.restarts,
      unauthenticatedClients: () => this.#server().admissionControl.unauthenticated,
    };
  }

  close(): Promise<void> {
    if (this.#saveTimer !== null) clearTimeout(this.#saveTimer);
    this.#endListening();
    return this.hashing.close();
  }

  /** Replaces a just-verified password's hash with one that meets the current iteration count. */
  #rehash({ name, userId, oldStored, newStored }: RehashProposal): Promise<void> {
    const { view, logger } = this.#node;
    if (view.access.users().byId(userId)?.name !== name) return Promise.resolve();
    // The whole change is rejected if the old hash is gone, because the password changed or another node rehashed it
    // first.
    const rules = [`!${oldStored}`, `#${newStored}`];
    return new Promise((resolve) => {
      view.access.propose({ kind: "set", name, rules }, null, (outcome) => {
        if (!outcome.ok && outcome.committed === undefined)
          logger.info({ reason: outcome.errorText }, "a password could not be rehashed");
        resolve();
      });
    });
  }
}

function loginFacts(source: AuthMetricsSource): AccessFacts {
  const { counters } = source;
  return [
    // The name that Redis uses since 7.2.
    ["acl_access_denied_auth", counters.refused],
    ["auth_accepted", counters.accepted],
    ["auth_throttled", counters.throttled],
    ["auth_busy", counters.busy],
    ["auth_from_cache", counters.fromCache],
    ["auth_delayed_users", source.delayedUsers()],
    ["auth_delayed_addresses", source.delayedAddresses()],
    ["auth_hashing_queue", source.hashingQueue()],
    ["auth_unauthenticated_clients", source.unauthenticatedClients()],
  ];
}

function throttleSettings(config: NodeConfig): { isEnabled: boolean; maxDelayMs: number } {
  return { isEnabled: config.authThrottle, maxDelayMs: config.authThrottleMaxDelayMs };
}
