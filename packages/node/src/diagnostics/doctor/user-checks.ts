/** Checks the ACL users for missing passwords and excessive permissions. */
import type { User, UserTable } from "@ferrite/acl";
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import { hasFullPermissions } from "../../security/authorization/full-permissions.ts";
import { shellWord, type CheckedNode } from "./checked-node.ts";
import { error, good, manual, unknown, warning } from "./results.ts";

/** Longer lists of names are truncated. */
const NAMES_MAX = 10;

/** `isOpen` is true if remote clients can reach a port. */
export function userChecks(node: CheckedNode, isOpen: boolean): readonly CheckResult[] {
  const { live } = node;
  if (live === null) {
    const text = "users are stored in the cluster, not in the settings: check a running node";
    return [unknown("users", text, "ferrite doctor --security")];
  }
  const users = live.users.all().filter((user) => user.isEnabled);
  return [
    defaultUserCheck(node, users, isOpen, newAdministrator(live.users, "admin")),
    administratorsCheck(users, newAdministrator(live.users, "rescue")),
    ...openUsersCheck(users),
    wideUsersCheck(users),
  ];
}

function defaultUserCheck(
  { config }: CheckedNode,
  users: readonly User[],
  isOpen: boolean,
  creation: string,
): CheckResult {
  const check = "users-default";
  const user = users.find(({ name }) => name === "default");
  if (user === undefined) return good(check, "the default user is off");
  if (!user.hasNoPassword) return good(check, "the default user has a password");
  const found = {
    symptom: "any local client is the default user, without a password",
    cause: "any local program or proxy has all of that user's permissions",
    // Disabling the only administrator would lock the operator out.
    command: `${users.some(isAdministrator) ? "" : `${creation} && `}ferrite user set default off`,
  };
  if (!isOpen || config.protectedMode) return warning(check, found);
  const cause = "protected-mode is off, and the port is open to other machines";
  return error(check, {
    ...found,
    symptom: "any client is the default user, without a password",
    cause,
  });
}

function administratorsCheck(users: readonly User[], creation: string): CheckResult {
  const check = "users-administrators";
  const administrators = users.filter(isAdministrator);
  if (administrators.length >= 2) {
    return good(check, `${administrators.length} users with a password have full permissions`);
  }
  const [one] = administrators;
  return warning(check, {
    symptom:
      one === undefined
        ? "no user with a password has full permissions"
        : `only ${nameOf(one)} has full permissions`,
    cause: "you are locked out if the passwords of all users who can manage users are lost",
    command: `${creation}   # keep the password in a safe place`,
  });
}

/** The commands that create an administrator. They use a free name, so that they change no existing user. */
function newAdministrator(users: UserTable, wanted: string): string {
  let name = wanted;
  for (let number = 2; users.get(name) !== undefined; number++) name = `${wanted}${number}`;
  return `ferrite user set ${name} on '~*' '&*' +@all && ferrite user passwd ${name} --generate`;
}

function isAdministrator(user: User): boolean {
  return hasFullPermissions(user) && user.passwords.length > 0;
}

function openUsersCheck(users: readonly User[]): readonly CheckResult[] {
  const open = users.filter((user) => user.hasNoPassword && user.name !== "default");
  if (open.length === 0) return [];
  return [
    error("users-open", {
      symptom: `any password is accepted for ${namesOf(open)}`,
      cause: "`nopass` applies to every client that can connect",
      command: `ferrite user passwd ${shellWord(nameOf(open[0]))} --generate`,
    }),
  ];
}

function wideUsersCheck(users: readonly User[]): CheckResult {
  const check = "users-applications";
  const others = users.filter(({ name }) => name !== "default");
  const wide = others.filter((user) => user.selectors().some(isWide));
  if (wide.length === 0)
    return good(check, `${others.length} users, each restricted to specific keys`);
  const text = `${namesOf(wide)} can access every key, which suits administrators but not applications`;
  return manual(check, text, "ferrite user list");
}

/** Includes read-only and write-only access to all keys. */
function isWide({ keys }: { readonly keys: string }): boolean {
  return keys.split(" ").some((rule) => /^(?:%[RW])?~\*+$/.test(rule));
}

function namesOf(users: readonly User[]): string {
  const names = users.slice(0, NAMES_MAX).map(nameOf).join(", ");
  return users.length > NAMES_MAX ? `${names} and ${users.length - NAMES_MAX} more` : names;
}

/** Names are byte strings. */
function nameOf({ name }: User): string {
  return Buffer.from(name, "latin1").toString("utf8");
}
