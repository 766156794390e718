/**
 * One constructor for each kind of audit event. Secrets are redacted here, so that callers cannot forget to do it.
 */
import { hasCredentials } from "../../engine/commands/secret-arguments.ts";
import { fieldOfName, SETTINGS, type Setting } from "../../config/schema.ts";
import type { AuditClient, AuditEvent, AuditSeverity } from "./audit-trail.ts";
import { redactUserLine } from "./redaction.ts";

export type AuthenticationMethod = "password" | "certificate" | "implicit" | "token" | "console";

/** Log position of a change that was applied. */
export interface ChangePosition {
  readonly index: number;
  readonly term?: number;
}

/** A client has logged in as `user`. */
export function authenticationAccepted(
  client: AuditClient,
  user: string,
  method: AuthenticationMethod,
): AuditEvent {
  return {
    category: "auth",
    action: "auth.accepted",
    severity: "info",
    outcome: "success",
    client,
    user,
    method,
  };
}

/** `user` is the name that was tried. The reason appears only in the audit log, never in the reply. */
export function authenticationRefused(
  client: AuditClient,
  attempt: {
    readonly user: string;
    readonly method: AuthenticationMethod;
    readonly reason: string;
  },
): AuditEvent {
  return {
    category: "auth",
    action: "auth.refused",
    severity: "warning",
    outcome: "failure",
    client,
    ...attempt,
  };
}

/** A request was denied. `kind` is the ACL LOG reason, where "auth" means a command sent before authentication. */
export function commandDenied(
  client: AuditClient,
  denial: {
    readonly kind: "command" | "database" | "key" | "channel" | "auth";
    readonly command: string;
    readonly keys?: readonly string[];
    readonly reason: string;
  },
): AuditEvent {
  const { kind, ...facts } = denial;
  return {
    category: "denial",
    action: `denied.${kind}`,
    severity: "warning",
    outcome: "failure",
    client,
    ...facts,
  };
}

export type UsersAction =
  | "setuser"
  | "deluser"
  | "load"
  | "save"
  | "seed"
  | "expire"
  | "policy"
  | "applied";

/**
 * An ACL change was made or refused. Rules are redacted here. `before` is absent for a new user, and `after` for a deleted one.
 * `client` is absent for automatic changes (seeding, expiry) and for events that only report that this node applied a change.
 */
export function usersChanged(change: {
  readonly action: UsersAction;
  readonly client?: AuditClient;
  readonly before?: string;
  readonly after?: string;
  readonly position?: ChangePosition;
  /** The reason for a refusal. Omitted on success. */
  readonly refusal?: string;
}): AuditEvent {
  const { client, before, after, position, refusal } = change;
  return {
    category: "acl",
    action: `acl.${change.action}`,
    severity: "notice",
    outcome: refusal === undefined ? "success" : "failure",
    ...(client === undefined ? {} : { client }),
    ...(change.action === "applied" ? {} : { command: `acl|${change.action}` }),
    ...(before === undefined ? {} : { before: redactUserLine(before) }),
    ...(after === undefined ? {} : { after: redactUserLine(after) }),
    ...(refusal === undefined ? {} : { reason: redactUserLine(refusal) }),
    ...position,
  };
}

/** `ferrite user recover` succeeded or failed. `user` is null if the request was invalid. */
export function userRecovered(
  user: string | null,
  change: Omit<Parameters<typeof usersChanged>[0], "action" | "client">,
): AuditEvent {
  return {
    ...usersChanged({ ...change, action: "applied" }),
    action: "acl.recover",
    severity: "alert",
    ...(user === null ? {} : { user }),
  };
}

const REDACTED = "(redacted)";

/** One setting before and after CONFIG SET. Values of secret settings are replaced, also in a refusal. */
export function settingChanged(
  client: AuditClient,
  change: {
    readonly name: string;
    readonly before: string;
    readonly after: string;
    /** The reason for a refusal. Omitted on success. */
    readonly refusal?: string;
  },
): AuditEvent {
  const shown = (value: string): string =>
    (isSecretSetting(change.name) && value !== "") || hasCredentials(value) ? REDACTED : value;
  const { refusal } = change;
  const name = hasCredentials(change.name) ? REDACTED : change.name;
  return {
    category: "config",
    action: "config.set",
    severity: "notice",
    outcome: refusal === undefined ? "success" : "failure",
    client,
    command: "config|set",
    before: `${name} ${shown(change.before)}`,
    after: `${name} ${shown(change.after)}`,
    ...(refusal === undefined
      ? {}
      : {
          reason:
            isSecretSetting(change.name) || hasCredentials(change.after)
              ? "the value is refused"
              : refusal,
        }),
  };
}

/** The HTTP tokens changed. The event lists their names and permissions, never the tokens themselves. */
export function tokensChanged(change: {
  readonly before: string;
  readonly after: string;
  /** The reason why the file was refused. Omitted on success. */
  readonly refusal?: string;
}): AuditEvent {
  const { before, after, refusal } = change;
  return {
    category: "config",
    action: "config.tokens",
    severity: "notice",
    outcome: refusal === undefined ? "success" : "failure",
    before,
    after,
    ...(refusal === undefined ? {} : { reason: refusal }),
  };
}

/** An unknown name counts as secret, because it may be a mistyped secret setting. */
function isSecretSetting(name: string): boolean {
  const field = fieldOfName(name);
  return field === undefined || (SETTINGS[field] as Setting<unknown>).secret === true;
}

/** A @dangerous or @admin command, such as FLUSHALL, KEYS, SHUTDOWN or CLIENT KILL, was allowed to run. */
export function dangerousCommand(
  client: AuditClient,
  run: {
    readonly command: string;
    readonly keys?: readonly string[];
    /** The reason for a failure. Omitted on success. */
    readonly failure?: string;
    readonly position?: ChangePosition;
  },
): AuditEvent {
  const { command, keys, failure, position } = run;
  return {
    category: "command",
    action: "command.dangerous",
    severity: "notice",
    outcome: failure === undefined ? "success" : "failure",
    client,
    command,
    ...(keys === undefined ? {} : { keys }),
    ...(failure === undefined ? {} : { reason: failure }),
    ...position,
  };
}

/** A command that was recorded at its start has failed. Only the error code is kept, because the message may quote arguments. */
export function dangerousCommandFailed(
  client: AuditClient,
  { command, code }: { readonly command: string; readonly code: string },
): AuditEvent {
  return { ...dangerousCommand(client, { command, failure: code }), action: "command.failed" };
}

export type MembershipAction =
  | "shard-joined"
  | "formed"
  | "restored"
  | "added"
  | "promoted"
  | "demoted"
  | "replaced"
  | "removed";

/** The cluster membership changed. `before` and `after` list member names and IDs. */
export function membershipChanged(change: {
  readonly action: MembershipAction;
  readonly before?: string;
  readonly after: string;
  readonly position?: ChangePosition;
  readonly client?: AuditClient;
  /** The reason why the change was refused or abandoned. Omitted on success. */
  readonly refusal?: string;
}): AuditEvent {
  const { action, position, refusal, ...facts } = change;
  return {
    category: "membership",
    action: `membership.${action}`,
    severity: "notice",
    outcome: refusal === undefined ? "success" : "failure",
    ...facts,
    ...(refusal === undefined ? {} : { reason: refusal }),
    ...position,
  };
}

/** A limit was exceeded. unauthenticated-limit covers connections, arguments and bytes. cross-protocol is an HTTP request on a RESP port. */
export type ConnectionRefusal =
  | "protected-mode"
  | "tls"
  | "max-clients"
  | "unauthenticated-limit"
  | "unauthenticated-deadline"
  | "cross-protocol"
  | "certificate"
  | "credentials-stale"
  | "user-limit";

/** A connection was refused, or closed before it authenticated. */
export function connectionRefused(
  client: AuditClient,
  refusal: { readonly kind: ConnectionRefusal; readonly reason: string },
): AuditEvent {
  return {
    category: "connection",
    action: `connection.refused.${refusal.kind}`,
    severity: "warning",
    outcome: "failure",
    client,
    reason: refusal.reason,
  };
}

/** A connection was closed because its user was deleted, was disabled or lost permissions. */
export function connectionRevoked(client: AuditClient, reason: string): AuditEvent {
  return {
    category: "connection",
    action: "connection.revoked",
    severity: "notice",
    outcome: "success",
    client,
    reason,
  };
}

/** `settings` are those that are not at their default, secrets hidden (config/show.ts). */
export function nodeStarted(facts: {
  readonly version: string;
  readonly settings: Readonly<Record<string, string>>;
}): AuditEvent {
  const settings = Object.entries(facts.settings).map(([name, value]) => `${name} ${value}`);
  return {
    category: "node",
    action: "node.started",
    severity: "notice",
    outcome: "success",
    reason: `version ${facts.version}`,
    after: settings.join("; "),
  };
}

/** `cause` is the fatal error, or null for a requested shutdown. */
export function nodeStopped(cause: Error | null): AuditEvent {
  const severity: AuditSeverity = cause === null ? "notice" : "alert";
  return {
    category: "node",
    action: "node.stopped",
    severity,
    outcome: cause === null ? "success" : "failure",
    ...(cause === null ? {} : { reason: cause.message }),
  };
}
