/** Access control as commands use it: the users as applied on this node, the operations that change them, and the log of denials. */
import {
  explainAccess,
  prepareRules,
  Verdict,
  type PasswordWork,
  type NewCommandsPolicy,
  type User,
  type UserTable,
  type AccessExplanation,
} from "@ferrite/acl";
import { auditInfo } from "../audit/audit-info.ts";
import { settingChanged } from "../audit/events.ts";
import { acceptsCount, asCString } from "../../engine/commands/registry/refusal.ts";
import type { NumberedCatalogue } from "../../engine/commands/registry/catalogue.ts";
import { committedOutcome, type UsersOutcome } from "../access-state.ts";
import type { UsersProposal } from "../../engine/state-machine/internal-writes.ts";
import { USERS_COMMANDS } from "../../engine/state-machine/write-check.ts";
import { Argv } from "../../engine/resp/argv.ts";
import type { ClientView } from "../client/client-view.ts";
import type { AccessControl, UserRefusal } from "./access-control.ts";
import type { AccessFacts, AccessParts } from "./access-parts.ts";
import { Logins } from "./login.ts";
import type { Login } from "../authentication/authenticator.ts";
import type { AclFileView } from "./acl-file.ts";
import type { AclLog } from "./acl-log.ts";
import { auditClient } from "../audit/audit-client.ts";
import { denialText } from "../../engine/commands/denial.ts";
import { HashingUnavailable } from "../authentication/password-hasher.ts";
import { recordsOfProposal } from "./users-records.ts";

/** The other writes of the same CONFIG SET, which are committed in the same record. */
type OtherWrites = NonNullable<UsersProposal["alongWith"]>;

export type AccessExplained =
  | {
      readonly kind: "explained";
      readonly explanation: AccessExplanation;
      readonly denied: string | null;
    }
  | { readonly kind: "notACommand"; readonly errorText: string };

export type AccessCheckResult =
  | { readonly kind: "judged"; readonly verdict: Verdict; readonly denied: string | null }
  /** The command is unknown or has the wrong number of arguments. */
  | { readonly kind: "notACommand"; readonly errorText: string };

export class AccessService {
  readonly catalogue: NumberedCatalogue;
  readonly log: AclLog;
  readonly file: AclFileView;
  readonly #parts: AccessParts;
  readonly #guard: AccessControl;
  readonly #logins: Logins;
  readonly #passwords: PasswordWork;
  readonly #argv = new Argv();

  constructor(parts: AccessParts, guard: AccessControl) {
    this.#parts = parts;
    this.#guard = guard;
    this.#logins = new Logins(parts);
    this.#passwords = parts.hasher.work(parts.clusterNowMs);
    this.catalogue = parts.catalogue;
    this.log = parts.log;
    this.file = parts.file;
  }

  users(): UserTable {
    return this.#parts.state.users();
  }

  /** This node's INFO fields about users, logins, denials and the audit log. */
  facts(): AccessFacts {
    const { state, loginFacts, audit } = this.#parts;
    const { counters } = this.#guard;
    const users = state.users();
    return [
      ["acl_users", users.size],
      ["acl_revision", users.revision],
      ["acl_credentials_honoured", state.credentialsRefusal() === null ? 1 : 0],
      ["acl_access_denied_cmd", counters.deniedCommands],
      ["acl_access_denied_key", counters.deniedKeys],
      ["acl_access_denied_channel", counters.deniedChannels],
      // Valkey uses the same field name.
      ["acl_access_denied_tls_cert", counters.deniedCertificates],
      ...loginFacts(),
      ...(audit.log === undefined ? [] : auditInfo(audit.log.status())),
    ];
  }

  /**
   * Returns why `user` may not run this command, regardless of arguments, or null. It serves callers without a RESP
   * connection, also accepts names of unimplemented commands, and counts towards the user's rate limit.
   */
  refusalOf(name: string, command: string): UserRefusal | null {
    return this.#guard.refusalOf(name, command, this.#parts.table.byName(command));
  }

  /**
   * Logs `client` in, and returns an error text or null. Returns a promise, which never rejects, if the outcome has to
   * wait, as for password hashing. The attempt is counted, and recorded in ACL LOG and the audit log.
   */
  logIn(login: Login, client: ClientView): string | null | Promise<string | null> {
    return this.#logins.logIn(login, client);
  }

  /**
   * Prepares a client's rules for replication: hashes passwords in the worker and makes relative times absolute.
   * Resolves to an error text if a rule is invalid or the worker is busy. Never rejects.
   */
  async prepareRules(
    rules: readonly string[],
    current: User | undefined,
  ): ReturnType<typeof prepareRules> {
    try {
      return await prepareRules(rules, current, this.#passwords);
    } catch (error) {
      if (error instanceof HashingUnavailable) return { ok: false, errorText: error.message };
      this.#parts.logger.error({ err: error }, "preparing rules failed: this is a defect");
      return { ok: false, errorText: "ERR internal error; nothing was changed" };
    }
  }

  /** See `AccessState.propose`. The audit log records `client` as the actor. */
  propose(
    proposal: UsersProposal,
    client: ClientView | null,
    done: (outcome: UsersOutcome) => void,
    command: string = USERS_COMMANDS[proposal.kind],
  ): void {
    const { state, audit } = this.#parts;
    const blocked = audit.refusal();
    if (blocked !== null) return done({ ok: false, errorText: blocked });
    const actor = client === null ? null : this.#actorOf(client);
    const refusal = actor === null ? null : this.#actorRefusal(actor, command);
    if (refusal !== null) return done({ ok: false, errorText: refusal });
    const asker = client === null ? null : auditClient(client);
    if (client !== null) client.changesUsers = true;
    state.propose(proposal, actor?.id ?? null, (outcome) => {
      for (const event of recordsOfProposal(proposal, asker, committedOutcome(outcome)))
        audit.record(event);
      done(outcome);
    });
  }

  /** Records an attempted change of a setting in the audit log. The values of secret settings are omitted. */
  recordSetting(client: ClientView, change: Parameters<typeof settingChanged>[1]): void {
    this.#parts.audit.record(settingChanged(auditClient(client), change));
  }

  /**
   * CONFIG SET requirepass: sets the default user's password in the replicated state. An empty password disables it.
   * Resolves to an error text or null, and never rejects.
   */
  async setRequirepass(
    password: string,
    client: ClientView,
    others: OtherWrites = [],
  ): Promise<string | null> {
    const user = this.users().get("default");
    const prepared = await this.prepareRules(requirepassRules(password), user);
    if (!prepared.ok) return prepared.errorText;
    const { rules } = prepared;
    return this.#commit({ kind: "set", name: "default", rules }, client, others);
  }

  /**
   * CONFIG SET acl-new-commands: records this version's commands as known, cluster-wide. The policy decides whether
   * commands of later versions are granted by category, or only by name. Resolves to an error text or null, and never
   * rejects.
   */
  setNewCommandsPolicy(
    policy: NewCommandsPolicy,
    client: ClientView | null,
    others: OtherWrites = [],
  ): Promise<string | null> {
    return this.#commit(this.policyProposal(policy), client, others);
  }

  policyProposal(policy: NewCommandsPolicy): UsersProposal {
    // A command that is listed but not implemented yet must count as new once a later version implements it.
    const known = this.catalogue.commands
      .flatMap((command) => [command, ...command.subcommands])
      .filter(({ isForeseen }) => isForeseen !== true)
      .map(({ name }) => name);
    return { kind: "policy", policy, known };
  }

  #commit(
    proposal: UsersProposal,
    client: ClientView | null,
    others: OtherWrites,
  ): Promise<string | null> {
    const whole = others.length === 0 ? proposal : { ...proposal, alongWith: others };
    return new Promise((resolve) => {
      const done = (outcome: UsersOutcome): void => resolve(outcome.ok ? null : outcome.errorText);
      this.propose(whole, client, done, "config|set");
    });
  }

  /** For ACL DRYRUN: runs the same check as for a real request, and returns the verdict with the denied key or channel. */
  evaluate(user: User, words: readonly Buffer[], database = 0): AccessCheckResult {
    const argv = this.#argv;
    argv.reset(Buffer.concat(words));
    let at = 0;
    for (const word of words) {
      argv.push(at, at + word.length);
      at += word.length;
    }
    const command = this.#parts.table.resolve(argv);
    if (command === null) {
      return {
        kind: "notACommand",
        errorText: `ERR Command '${asCString(words[0].toString("latin1"))}' not found`,
      };
    }
    if (!acceptsCount(command.arity, argv.count)) {
      const errorText = `ERR wrong number of arguments for '${command.name}' command`;
      return { kind: "notACommand", errorText };
    }
    const verdict = this.#guard.verdictOn(user, command, argv, database);
    return { kind: "judged", verdict, denied: this.#guard.deniedName(verdict, user) };
  }

  /** For ACL EXPLAIN: like the check above, but also returns the rules that decided. */
  explain(user: User, words: readonly Buffer[], database = 0): AccessExplained {
    const judgement = this.evaluate(user, words, database);
    if (judgement.kind === "notACommand") return judgement;
    const explanation = explainAccess(user, this.#guard.judged);
    return { kind: "explained", explanation, denied: judgement.denied };
  }

  /** Returns undefined if the client's user no longer exists. */
  #actorOf(client: ClientView): User | undefined {
    return client.user === null ? undefined : this.users().get(client.user);
  }

  /**
   * Checks the permission again, because the actor may have lost it while passwords were hashed or a file was read.
   * Apply repeats the check only if the users change after this step.
   */
  #actorRefusal(actor: User | undefined, command: string): string | null {
    if (actor === undefined) return "NOPERM your user was deleted; nothing was changed";
    if (this.#guard.allows(actor, command)) return null;
    return denialText(Verdict.Command, command, actor.name);
  }
}

/** As in Redis, `requirepass` becomes the only password of the default user, and an empty value means `nopass`. */
export function requirepassRules(password: string): readonly string[] {
  const bytes = Buffer.from(password, "utf8").toString("latin1");
  return password === "" ? ["resetpass", "nopass"] : ["resetpass", `>${bytes}`];
}
