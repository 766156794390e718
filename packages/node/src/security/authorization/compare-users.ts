/** Compares the users in this node's configuration with those of the running cluster, which take precedence. */
import {
  createUserTable,
  fastDigest,
  formatStoredPassword,
  formatUserLine,
  prepareRules,
  type AclFileUser,
  type CommandCatalogue,
  type PasswordWork,
  type User,
  type UserTable,
} from "@ferrite/acl";
import type { AccessState } from "../access-state.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { HashingUnavailable } from "../authentication/password-hasher.ts";
import { namedUsers, type SettingsUsers } from "./settings-users.ts";

/** The maximum number of names that a warning lists for each kind of difference. */
const NAMES_REPORTED_MAX = 10;
/** A placeholder for a password that the cluster's user does not have. */
const UNKNOWN_PASSWORD: string = formatStoredPassword({
  salt: new Uint8Array(8),
  iterations: 1,
  hash: new Uint8Array(32),
});

export interface ComparisonParts {
  readonly state: AccessState;
  readonly catalogue: CommandCatalogue;
  readonly passwords: PasswordWork;
  readonly settings: SettingsUsers;
  readonly logger: ServerLogger;
  /** Null when there is no ACL file. */
  readonly fileUsers: readonly AclFileUser[] | null;
}

/** Logs the names of users that differ, but never their rules or passwords. The promise never rejects. */
export async function reportDifferences(parts: ComparisonParts): Promise<void> {
  const { logger, fileUsers, settings } = parts;
  const { requirepass, userLines } = settings;
  try {
    if (fileUsers !== null) {
      const warning =
        "the ACL file differs from the users of the cluster, which apply: ACL LOAD applies the " +
        "file, and ACL SAVE overwrites it";
      await compare(parts, fileUsers, warning);
    } else if (userLines.length > 0) {
      const warning =
        "the user lines of the settings differ from the users of the cluster, which apply: " +
        "change those with ACL SETUSER";
      await compare(parts, namedUsers(settings), warning);
    }
    if (requirepass !== "" && !(await isPasswordOfDefault(parts))) {
      logger.warn(
        {},
        "requirepass differs from the default user's password in the cluster, which applies: " +
          "CONFIG SET requirepass changes it",
      );
    }
  } catch (error) {
    // The node is stopping or busy with logins. The comparison runs again at the next start.
    if (error instanceof HashingUnavailable) return;
    logger.error({ err: error }, "comparing the ACL file with the users of the cluster failed");
  }
}

type NamedUser = Pick<AclFileUser, "name" | "rules">;

async function compare(
  parts: ComparisonParts,
  fileUsers: readonly NamedUser[],
  warning: string,
): Promise<void> {
  const users = parts.state.users();
  const inFile = await usersOfFile(parts, users, fileUsers);
  const isDifferent = ([name, theirs]: [string, User]): boolean => {
    const ours = users.get(name);
    return ours !== undefined && rulesOf(theirs) !== rulesOf(ours);
  };
  const inCluster = new Set(users.all().map(({ name }) => name));
  const differences = {
    different: reported([...inFile].filter(isDifferent).map(([name]) => name)),
    onlyInFile: reported([...inFile.keys()].filter((name) => !inCluster.has(name))),
    onlyInCluster: reported([...inCluster].filter((name) => !inFile.has(name))),
  };
  if (Object.values(differences).flat().length > 0) parts.logger.warn(differences, warning);
}

/** Omits the flag that `reset` adds, which has no effect. */
function rulesOf(user: User): string {
  return user.describe().replace(" sanitize-payload", "");
}

/** Loads the users into a scratch table, which normalizes equivalent spellings of the same rules. */
async function usersOfFile(
  { catalogue, passwords }: ComparisonParts,
  users: UserTable,
  fileUsers: readonly NamedUser[],
): Promise<ReadonlyMap<string, User>> {
  const lines: string[] = [];
  for (const { name, rules } of fileUsers) {
    const work = findingWork(passwords, users.get(name)?.passwords ?? []);
    const prepared = await prepareRules(rules, undefined, work);
    if (prepared.ok) lines.push(formatUserLine(name, prepared.rules));
  }
  const scratch = createUserTable(catalogue);
  scratch.replaceAll(lines, passwords.nowMs());
  return new Map(scratch.all().map((user) => [user.name, user]));
}

/** A fresh hash would have a new salt and never compare equal, so `hash` returns the stored hash that matches the password. */
function findingWork(passwords: PasswordWork, stored: readonly string[]): PasswordWork {
  return {
    nowMs: () => passwords.nowMs(),
    verify: (digest, form) => passwords.verify(digest, form),
    hash: async (digest) => {
      for (const form of stored) {
        if (await passwords.verify(Buffer.from(digest), form)) return form;
      }
      return UNKNOWN_PASSWORD;
    },
  };
}

async function isPasswordOfDefault({
  state,
  passwords,
  settings,
}: ComparisonParts): Promise<boolean> {
  const defaultUser = state.users().get("default");
  for (const form of defaultUser?.passwords ?? []) {
    if (await passwords.verify(fastDigest(Buffer.from(settings.requirepass)), form)) return true;
  }
  return false;
}

/** Decodes the names from byte strings and truncates the list for the log. */
function reported(names: readonly string[]): readonly string[] {
  const shown = names
    .slice(0, NAMES_REPORTED_MAX)
    .map((name) => Buffer.from(name, "latin1").toString("utf8"));
  const rest = names.length - shown.length;
  return rest > 0 ? [...shown, `and ${rest} more`] : shown;
}
