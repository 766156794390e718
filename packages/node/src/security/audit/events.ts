/**
 * One constructor for each kind of audit event. Secrets are redacted here, so that callers cannot forget to do it.
 */
import { hasCredentials } from "../../engine/commands/secret-arguments.ts";
import { fieldOfName, SETTINGS, type Setting } from "../../config/schema.ts";
import type { AuditCategory, AuditClient, AuditEvent, AuditSeverity } from "./audit-trail.ts";

export function auditFailure(action: string, severity: AuditSeverity, reason: string): AuditEvent {
  return auditEvent("audit", action, severity, reason);
}

/**
 * Matches a password or hash: a bare or quoted word that starts with `#`, `!`, `>` or `<`. A user name that starts that way is redacted
 * too, which is safer than leaking a password that a crafted line disguises as a name.
 */
const SECRET_WORD =
  /(?<=^|\s)(?:"([#!><])(?:\\[\s\S]|[^"\\])*"?|'([#!><])(?:\\[\s\S]|[^'\\])*'?|([#!><])\S*)/g;

/**
 * The line or rules of a user (`user alice on #5e88... ~app:* +@read`, or what was given to ACL SETUSER) with every
 * password and hash replaced: `#(redacted)`.
 */
export function redactUserLine(line: string): string {
  return line.replaceAll(
    SECRET_WORD,
    (_word, double: string | undefined, single: string | undefined, bare: string | undefined) =>
      `${double ?? single ?? bare ?? ""}(redacted)`,
  );
}

export type AuthenticationMethod = "password" | "certificate" | "implicit" | "token" | "console";

/** Log position of a change that was applied. */
export interface ChangePosition {
  readonly index: number;
  readonly term?: number;
}

/** The category, name, severity and outcome of an event. It has failed if there is a `refusal`, which becomes its reason. */
export function auditEvent(
  category: AuditCategory,
  action: string,
  severity: AuditSeverity,
  refusal?: string,
): AuditEvent {
  return refusal === undefined
    ? { category, action, severity, outcome: "success" }
    : { category, action, severity, outcome: "failure", reason: refusal };
}

/** A client has logged in as `user`. */
export function authenticationAccepted(
  client: AuditClient,
  user: string,
  method: AuthenticationMethod,
): AuditEvent {
  return { ...auditEvent("auth", "auth.accepted", "info"), client, user, method };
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
  return { ...auditEvent("auth", "auth.refused", "warning", attempt.reason), client, ...attempt };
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
  const { kind, reason, ...facts } = denial;
  return { ...auditEvent("denial", `denied.${kind}`, "warning", reason), client, ...facts };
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
  readonly client?: AuditClient | undefined;
  readonly before?: string | undefined;
  readonly after?: string | undefined;
  readonly position?: ChangePosition;
  /** The reason for a refusal. Omitted on success. */
  readonly refusal?: string;
}): AuditEvent {
  const { action, client, before, after, position, refusal } = change;
  return {
    ...auditEvent("acl", `acl.${action}`, "notice", refusal && redactUserLine(refusal)),
    client,
    command: action === "applied" ? undefined : `acl|${action}`,
    before: before && redactUserLine(before),
    after: after && redactUserLine(after),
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
  const isSecret = isSecretSetting(change.name) || hasCredentials(change.after);
  const refusal =
    isSecret && change.refusal !== undefined ? "the value is refused" : change.refusal;
  const name = hasCredentials(change.name) ? REDACTED : change.name;
  return {
    ...auditEvent("config", "config.set", "notice", refusal),
    client,
    command: "config|set",
    before: `${name} ${shown(change.before)}`,
    after: `${name} ${shown(change.after)}`,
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
  return { ...auditEvent("config", "config.tokens", "notice", refusal), before, after };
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
  const { failure, position, ...facts } = run;
  const event = auditEvent("command", "command.dangerous", "notice", failure);
  return { ...event, client, ...facts, ...position };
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
  const event = auditEvent("membership", `membership.${action}`, "notice", refusal);
  return { ...event, ...facts, ...position };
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
  const action = `connection.refused.${refusal.kind}`;
  return { ...auditEvent("connection", action, "warning", refusal.reason), client };
}

/** A connection was closed because its user was deleted, was disabled or lost permissions. */
export function connectionRevoked(client: AuditClient, reason: string): AuditEvent {
  return { ...auditEvent("connection", "connection.revoked", "notice"), client, reason };
}

/** `settings` are those that are not at their default, secrets hidden (config/show.ts). */
export function nodeStarted(facts: {
  readonly version: string;
  readonly settings: Readonly<Record<string, string>>;
}): AuditEvent {
  const settings = Object.entries(facts.settings).map(([name, value]) => `${name} ${value}`);
  return {
    ...auditEvent("node", "node.started", "notice"),
    reason: `version ${facts.version}`,
    after: settings.join("; "),
  };
}

/** `cause` is the fatal error, or null for a requested shutdown. */
export function nodeStopped(cause: Error | null): AuditEvent {
  return auditEvent("node", "node.stopped", cause === null ? "notice" : "alert", cause?.message);
}
