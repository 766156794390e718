/**
 * Somebody who is no user of the cluster and has rights of his own here: a token with scopes, which the settings of this node
 * name. Rules are read and kept as those of users are.
 */
import { createUserTable, type CommandCatalogue, type User } from "@ferrite/acl";
import { NODE_ACTOR_ID } from "../../engine/state-machine/batch.ts";

/** `name` is what lists of clients and denials show. */
export function scopedUser(
  catalogue: CommandCatalogue,
  name: string,
  rules: readonly string[],
): User {
  const table = createUserTable(catalogue);
  const outcome = table.setUser(name, ["on", "nopass", "resetkeys", "-@all", ...rules], 0);
  if (!outcome.ok) throw new Error(`invariant: ${outcome.errorText}`);
  const lineOf = (user: string): string => table.get(user)!.describe();
  // What it writes is of this node: no user has that id.
  const users = [[0, lineOf("default")] as const, [NODE_ACTOR_ID, lineOf(name)] as const];
  table.restore({ format: 1, revision: 1, nextId: NODE_ACTOR_ID + 1, users });
  return table.byId(NODE_ACTOR_ID)!;
}
