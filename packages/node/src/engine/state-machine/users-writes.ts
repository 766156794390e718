/** Encodes ACL changes as internal writes, and applies them to the user table deterministically, with the entry's time. */
import type { ApplyOutcome, UserTable, NewCommandsPolicy } from "@ferrite/acl";
import { encodeInternalWrite, InternalWrite } from "./internal-writes.ts";

/** A change of users, to be proposed to the log. Passwords are already hashed. Names, rules and lines are byte strings. */
export type UsersProposal =
  | { readonly kind: "set"; readonly name: string; readonly rules: readonly string[] }
  | { readonly kind: "delete"; readonly names: readonly string[] }
  /** ACL LOAD: the lines replace all users. */
  | { readonly kind: "replace"; readonly lines: readonly string[] }
  /** Like "replace", but only if the cluster's users have never been changed. */
  | { readonly kind: "seed"; readonly lines: readonly string[] }
  /** `acl-new-commands`: the known commands, and the policy for all others. */
  | {
      readonly kind: "policy";
      readonly policy: NewCommandsPolicy;
      readonly known: readonly string[];
    };

export type UsersWriteKind = UsersProposal["kind"];

const KINDS: ReadonlyMap<string, UsersWriteKind> = new Map([
  [InternalWrite.SetUser, "set"],
  [InternalWrite.DeleteUsers, "delete"],
  [InternalWrite.ReplaceUsers, "replace"],
  [InternalWrite.SeedUsers, "seed"],
  [InternalWrite.SetPolicy, "policy"],
]);

/** @throws RangeError if a name, rule or line is not a byte string */
export function encodeUsersWrite(proposal: UsersProposal): Buffer {
  switch (proposal.kind) {
    case "set":
      return encodeInternalWrite(InternalWrite.SetUser, [proposal.name, ...proposal.rules]);
    case "delete":
      return encodeInternalWrite(InternalWrite.DeleteUsers, proposal.names);
    case "replace":
      return encodeInternalWrite(InternalWrite.ReplaceUsers, proposal.lines);
    case "policy":
      return encodeInternalWrite(InternalWrite.SetPolicy, [proposal.policy, ...proposal.known]);
    default:
      return encodeInternalWrite(InternalWrite.SeedUsers, proposal.lines);
  }
}

/** Undefined if the write does not change the users. */
export function usersWriteKind(words: readonly string[]): UsersWriteKind | undefined {
  return KINDS.get(words[0]);
}

export function applyUsersWrite(
  users: UserTable,
  kind: UsersWriteKind,
  words: readonly string[],
  timeMs: number,
): ApplyOutcome {
  const rest = words.slice(1);
  switch (kind) {
    case "set":
      if (rest.length === 0) return { ok: false, errorText: "ERR the change names no user" };
      return users.setUser(rest[0], rest.slice(1), timeMs);
    case "delete":
      return users.deleteUsers(rest);
    case "replace":
      return users.replaceAll(rest, timeMs);
    case "policy":
      return setPolicy(users, rest);
    default:
      return users.seed(rest, timeMs);
  }
}

function setPolicy(users: UserTable, words: readonly string[]): ApplyOutcome {
  const [policy, ...known] = words;
  if (policy !== "allow" && policy !== "deny") {
    return { ok: false, errorText: "ERR the policy for new commands is neither allow nor deny" };
  }
  return users.setCommandPolicy({ policy, known });
}
