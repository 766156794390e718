/**
 * The initial users from the settings: `user` lines as in redis.conf, and `requirepass`. Unlike an ACL file, the settings may
 * contain plaintext passwords, which are hashed before they are stored or replicated.
 */
import {
  createUserTable,
  DEFAULT_USER_RULES,
  formatUserLine,
  prepareRules,
  type CommandCatalogue,
  type PasswordWork,
} from "@ferrite/acl";
import type { UserLine } from "../../config/node-config.ts";
import { requirepassRules } from "./access-service.ts";
import { AccessError } from "./errors.ts";

export interface SettingsUsers {
  /** Empty if not set. */
  readonly requirepass: string;
  readonly userLines: readonly UserLine[];
}

export interface NamedUser {
  readonly name: string;
  readonly rules: readonly string[];
  /** Where the user was defined, for error messages. */
  readonly source: string;
}

const DEFAULT_USER = "default";

/**
 * Runs before the node serves clients. An invalid line fails startup, even if the cluster already has its users.
 * @throws AccessError SETTINGS_REFUSED, naming the line
 */
export function checkUserLines(
  { requirepass, userLines }: SettingsUsers,
  catalogue: CommandCatalogue,
  nowMs: number,
): void {
  const seen = new Map<string, string>();
  const table = createUserTable(catalogue);
  for (const line of userLines) {
    const earlier = seen.get(line.name);
    if (earlier !== undefined) throw refused(line, `is defined at ${earlier} already`);
    seen.set(line.name, line.source);
    const problem = table.checkRules(byteString(line.name), freshRules(line), nowMs);
    if (problem !== null) throw refused(line, problem.replace(/^ERR /, ""));
    if (line.name === DEFAULT_USER && requirepass !== "" && needsNoPassword(line)) {
      throw refused(line, "needs no password here (nopass), but requirepass is set; remove one");
    }
  }
}

/** Returns all users that the settings define, with names and rules as byte strings. */
export function namedUsers({ requirepass, userLines }: SettingsUsers): readonly NamedUser[] {
  if (requirepass === "" && userLines.length === 0) return [];
  const users = usersOfLines(userLines);
  if (users.some(({ name }) => name === DEFAULT_USER)) return users;
  // As in Redis, `requirepass` applies only if no `user` line defines the default user.
  const rules = [...DEFAULT_USER_RULES, ...requirepassRules(requirepass)];
  return [...users, { name: DEFAULT_USER, rules, source: "requirepass" }];
}

export function usersOfLines(userLines: readonly UserLine[]): readonly NamedUser[] {
  return userLines.map((line) => ({
    name: byteString(line.name),
    rules: freshRules(line),
    source: line.source,
  }));
}

/**
 * Returns the initial ACL lines of a new cluster, or null if the settings define no users.
 * @throws AccessError USERS_NOT_SEEDED
 */
export async function linesOfSettings(
  settings: SettingsUsers,
  passwords: PasswordWork,
): Promise<readonly string[] | null> {
  const lines: string[] = [];
  for (const { name, rules, source } of namedUsers(settings)) {
    const prepared = await prepareRules(rules, undefined, passwords);
    if (!prepared.ok) {
      const why = prepared.errorText.replace(/^ERR /, "");
      throw new AccessError("USERS_NOT_SEEDED", `${source}: ${why}`);
    }
    lines.push(formatUserLine(name, prepared.rules));
  }
  return lines.length === 0 ? null : lines;
}

/** The default user already exists with permissions of its own, so its line starts with `reset`. */
function freshRules({ name, rules }: UserLine): string[] {
  const bytes = rules.map(byteString);
  return name === DEFAULT_USER ? ["reset", ...bytes] : bytes;
}

function needsNoPassword({ rules }: UserLine): boolean {
  const last = rules.findLast((rule) => /^(?:nopass|resetpass|reset|[>#].*)$/is.test(rule));
  return last?.toLowerCase() === "nopass";
}

/** The ACL engine stores rules and names as byte strings. */
function byteString(text: string): string {
  return Buffer.from(text, "utf8").toString("latin1");
}

function refused({ name, source }: UserLine, why: string): AccessError {
  return new AccessError("SETTINGS_REFUSED", `${source}: user ${name}: ${why}`);
}
