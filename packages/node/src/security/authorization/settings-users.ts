/**
 * The first users of a cluster as the settings name them: `user` lines, as a redis.conf has them, and `requirepass`. Unlike
 * those of an ACL file they may hold passwords as they are, which are hashed before they go anywhere.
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
  /** Empty: none. */
  readonly requirepass: string;
  readonly userLines: readonly UserLine[];
}

export interface NamedUser {
  readonly name: string;
  readonly rules: readonly string[];
  /** For errors. */
  readonly source: string;
}

const DEFAULT_USER = "default";

/**
 * Before anybody is served: lines that are wrong stop the start, also where the cluster has its users already.
 * @throws AccessError SETTINGS_REFUSED that names the line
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

/** All users that the settings name, in bytes as users are kept; none when they say nothing. */
export function namedUsers({ requirepass, userLines }: SettingsUsers): readonly NamedUser[] {
  if (requirepass === "" && userLines.length === 0) return [];
  const users = userLines.map((line) => ({
    name: byteString(line.name),
    rules: freshRules(line),
    source: line.source,
  }));
  if (users.some(({ name }) => name === DEFAULT_USER)) return users;
  // As in Redis: a line for the default user says all about it, and requirepass only its password where there is none.
  const rules = [...DEFAULT_USER_RULES, ...requirepassRules(requirepass)];
  return [...users, { name: DEFAULT_USER, rules, source: "requirepass" }];
}

/**
 * The lines that a new cluster begins with; null when the settings name no users.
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

/** The default user is there before its line, and loses by it what it could do. */
function freshRules({ name, rules }: UserLine): string[] {
  const bytes = rules.map(byteString);
  return name === DEFAULT_USER ? ["reset", ...bytes] : bytes;
}

function needsNoPassword({ rules }: UserLine): boolean {
  const last = rules.findLast((rule) => /^(?:nopass|resetpass|reset|[>#].*)$/is.test(rule));
  return last?.toLowerCase() === "nopass";
}

/** Rules and names are kept as their bytes. */
function byteString(text: string): string {
  return Buffer.from(text, "utf8").toString("latin1");
}

function refused({ name, source }: UserLine, why: string): AccessError {
  return new AccessError("SETTINGS_REFUSED", `${source}: user ${name}: ${why}`);
}
