/**
 * Builds the ACL user for an HTTP API token that has scopes (read, write, admin) instead of a user name. `rules` are the ACL rules that
 * those scopes grant. The user lives in a private table and is not one of the cluster's replicated users.
 */
import { createUserTable, type CommandCatalogue, type User } from "@ferrite/acl";
import { NODE_ACTOR_ID } from "../../engine/state-machine/batch.ts";

/** `name` appears in client lists and denials. */
export function scopedUser(
  catalogue: CommandCatalogue,
  name: string,
  rules: readonly string[],
): User {
  const table = createUserTable(catalogue);
  const outcome = table.setUser(name, ["on", "nopass", "resetkeys", "-@all", ...rules], 0);
  if (!outcome.ok) throw new Error(`invariant: ${outcome.errorText}`);
  const lineOf = (user: string): string => table.get(user)!.describe();
  // The token's writes are attributed to the node itself. No real user has NODE_ACTOR_ID.
  const users = [[0, lineOf("default")] as const, [NODE_ACTOR_ID, lineOf(name)] as const];
  table.restore({ format: 1, revision: 1, nextId: NODE_ACTOR_ID + 1, users });
  return table.byId(NODE_ACTOR_ID)!;
}
